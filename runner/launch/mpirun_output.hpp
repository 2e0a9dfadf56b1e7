// Filters what mpirun writes to standard error.
#pragma once

#include <string>
#include <string_view>

namespace prl {

class MpirunOutput {
 public:
  // Takes the next piece of mpirun's output, and returns the part that the user should see.
  std::string read(std::string_view text);

  // After a requested stop mpirun would describe rank 0's exit status as a failure, between two rows of dashes.
  void hide_notices() { hiding_ = true; }

  // A phrase like "rank 1 was killed by signal 9 (Killed)", or "" if no rank was killed.
  const std::string& killed_by() const { return killed_by_; }

 private:
  std::string line_;
  std::string previous_;
  std::string killed_by_;
  bool hiding_ = false;
  bool in_notice_ = false;
};

}  // namespace prl
