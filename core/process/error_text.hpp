// The line that tells a user what went wrong and what to do.
#pragma once

#include <exception>
#include <new>
#include <string>

namespace prl {

// What to change when memory runs out. Forked workers inherit it.
inline std::string& memory_advice() {
  thread_local std::string advice = "give fewer environments, steps a round or workers, or a smaller network";
  return advice;
}

// The exception's own text, which the suite writes in this form, but for exceptions of the language without one.
inline std::string error_text(const std::exception& error) {
  if (dynamic_cast<const std::bad_alloc*>(&error) == nullptr) return error.what();
  return "memory ran out: " + memory_advice();
}

}  // namespace prl
