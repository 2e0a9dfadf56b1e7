// Guards a run's output files.
#pragma once

#include <exception>
#include <filesystem>
#include <functional>
#include <set>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

#include "core/process/error_text.hpp"
#include "core/process/warning.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/io/atomic_file.hpp"

namespace prl {

// Keeps the policies and checkpoints of earlier runs from being lost to this one.

inline bool same_file(const std::filesystem::path& a, const std::filesystem::path& b) {
  std::error_code missing;
  return std::filesystem::equivalent(a, b, missing);
}

// Throws UsageError if the earlier `output` would take the place of `input`.
inline void check_stays(const std::filesystem::path& input, const std::filesystem::path& output) {
  if (!std::filesystem::exists(output) || !same_file(previous_of(output), input)) return;
  throw UsageError(input.string() + " would be replaced by " + output.string() + ": rename it first");
}

class EarlierFiles {
 public:
  // Says that the run continues the work in `path`, and so may simply replace it.
  void adopt(const std::filesystem::path& path) { own_.insert(path); }

  // Calls `replace`, which writes `path`. An earlier run's file is kept as FILE.previous. Throws std::runtime_error.
  void write(const std::filesystem::path& path, const std::function<void()>& replace) {
    if (own_.contains(path)) return replace();
    write_keeping_previous(path, replace);
    adopt(path);
  }

 private:
  std::set<std::filesystem::path> own_;
};

// Collects the errors of writing outputs, so that one that fails loses neither the other outputs nor the run.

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
