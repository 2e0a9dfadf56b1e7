// mpirun as a child of this process, which passes on what it is told by signals and what mpirun says, and knows afterwards
// which rank was killed: what mpirun's exit status alone does not tell.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace prl {

struct MpirunEnd {
  int status = 0;         // as a shell has it: 128 and the signal's number where a signal has ended mpirun or a rank
  std::string killed_by;  // "rank 1 was killed by signal 9 (Killed)"; empty where no rank was killed
};

// Runs the command and waits for its end. Stop signals are passed on, once each time; if this process is killed,
// mpirun ends its ranks. Throws std::runtime_error where it cannot be started.
MpirunEnd run_mpirun(const std::vector<std::string>& words);

// Filters what the launchers write: Open MPI's to standard error, and MPICH's to standard output.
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

class HydraOutput {
 public:
  // Takes the next piece of the output, and returns its whole lines, without the exit codes that prl has asked for.
  std::string read(std::string_view text);

  // What the ranks have written after their last whole line.
  const std::string& rest() const { return line_; }

  // How the job has ended, given Hydra's own exit status. Hydra ends the survivors by SIGKILL and may list them too, so
  // a rank is only named where no other can have been the cause.
  MpirunEnd end(int status) const;

 private:
  std::string shown_part(const std::string& line);

  std::string line_;
  int noticed_ = 0;            // The wait status in the notice of a death.
  std::vector<int> statuses_;  // The wait status of each rank, host by host.
  int hosts_ = 0;
};

}  // namespace prl
