// Collects the errors of writing outputs, so that one that fails loses neither the other outputs nor the run.
#pragma once

#include <exception>
#include <stdexcept>
#include <string>
#include <utility>

#include "core/process/error_text.hpp"
#include "core/process/warning.hpp"

namespace prl {

class OutputErrors {
 public:
  // Writes an output that will be written again later, and returns whether it succeeded. The first failure is a warning.
  template <typename Write>
  bool attempt_for_now(const Write& write) {
    const std::string error = error_of_writing(write);
    if (!error.empty() && !std::exchange(warned_, true)) print_warning(error + "; training goes on");
    return error.empty();
  }

  // Writes an output for the last time. A failure is added to text().
  template <typename Write>
  void attempt(const Write& write) {
    if (const std::string error = error_of_writing(write); !error.empty()) text_ += (text_.empty() ? "" : "; ") + error;
  }

  // The errors of attempt() in one line, or "" if nothing failed.
  const std::string& text() const { return text_; }
  void throw_if_any() const {
    if (!text_.empty()) throw std::runtime_error(text_);
  }

 private:
  template <typename Write>
  static std::string error_of_writing(const Write& write) {
    try {
      write();
      return "";
    } catch (const std::exception& error) {
      return error_text(error);
    }
  }

  std::string text_;
  bool warned_ = false;
};

}  // namespace prl
