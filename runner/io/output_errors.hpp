// An output that cannot be written costs neither another output nor the run.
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
  // Of what is written again later. The first failure is warned of. Returns whether it was written.
  template <typename Write>
  bool attempt_for_now(const Write& write) {
    const std::string error = error_of_writing(write);
    if (!error.empty() && !std::exchange(warned_, true)) print_warning(error + "; training goes on");
    return error.empty();
  }

  // Of what is written for the last time.
  template <typename Write>
  void attempt(const Write& write) {
    if (const std::string error = error_of_writing(write); !error.empty()) text_ += (text_.empty() ? "" : "; ") + error;
  }

  // All that attempt() could not write, in one line; empty if nothing failed.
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
