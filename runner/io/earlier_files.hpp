// Keeps the policies and checkpoints of earlier runs from being lost to this one.
#pragma once

#include <filesystem>
#include <set>
#include <system_error>

#include "runner/io/atomic_file.hpp"

namespace prl {

inline bool same_file(const std::filesystem::path& a, const std::filesystem::path& b) {
  std::error_code missing;
  return std::filesystem::equivalent(a, b, missing);
}

class EarlierFiles {
 public:
  // Says that the run continues the work in `path`, and so may simply replace it.
  void adopt(const std::filesystem::path& path) { own_.insert(path); }

  // Call it before each write. The first call keeps an earlier run's file as FILE.previous. Throws std::runtime_error.
  void before_writing(const std::filesystem::path& path) {
    if (!own_.contains(path)) keep_as_previous(path);
    adopt(path);
  }

 private:
  std::set<std::filesystem::path> own_;
};

}  // namespace prl
