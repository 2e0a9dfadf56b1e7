// mpirun as a child of this process, which passes on what it is told by signals and what mpirun says, and knows afterwards
// which rank was killed: what mpirun's exit status alone does not tell.
#pragma once

#include <string>
#include <vector>

namespace prl {

struct MpirunEnd {
  int status = 0;         // as a shell has it: 128 and the signal's number where a signal has ended mpirun or a rank
  std::string killed_by;  // "rank 1 was killed by signal 9 (Killed)"; empty where no rank was killed
};

// Runs the command and waits for its end. Stop signals are passed on, once each time; if this process is killed,
// mpirun ends its ranks. Throws std::runtime_error where it cannot be started.
MpirunEnd run_mpirun(const std::vector<std::string>& words);

}  // namespace prl
