#include "runner/launch/slurm_job.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "core/process/subprocess.hpp"
#include "runner/process/processor_level.hpp"

namespace prl {
namespace {

constexpr const char* kDaemonCommand = "mpi-daemon";

// Whether this command was typed into `srun --pty bash`. The tasks of an srun that is typed there inherit SLURM_PTY_PORT
// too, but have no terminal, and only an interactive shell gives its commands process groups of their own.
bool typed_into_srun_shell() {
  if (std::getenv("SLURM_PTY_PORT") == nullptr || std::getenv("OMPI_COMM_WORLD_SIZE") != nullptr) return false;
  const char* const task = std::getenv("SLURM_TASK_PID");
  if (task == nullptr) return true;
  std::error_code ignored;
  const std::string input = std::filesystem::read_symlink(std::filesystem::path("/proc") / task / "fd/0", ignored);
  return input.starts_with("/dev/pts/") && ::getpgid(static_cast<pid_t>(std::strtol(task, nullptr, 10))) != ::getpgrp();
}

bool describes_a_task(const std::string& name) {
  if (name.starts_with("PMIX_")) return !name.starts_with("PMIX_MCA_") && name != "PMIX_INSTALL_PREFIX";
  return name.starts_with("PMI_") || name == "SLURM_STEP_ID" || name == "SLURM_STEP_NUM_TASKS";
}

}  // namespace

void leave_interactive_step() {
  if (!typed_into_srun_shell()) return;
  for (const std::string& variable : own_variables()) {
    const std::string name = variable.substr(0, variable.find('='));
    if (describes_a_task(name)) ::unsetenv(name.c_str());
  }
  // The shell's step holds the CPUs on which mpirun's daemons are to start.
  ::setenv("SLURM_OVERLAP", "1", 0);
}

bool is_on_only_node_of_job() {
  const char* const nodes = std::getenv("SLURM_JOB_NUM_NODES");
  // A heterogeneous job counts only the nodes of its first part.
  if (nodes == nullptr || std::getenv("SLURM_HET_SIZE") != nullptr) return false;
  return std::string_view(nodes) == "1" && std::getenv("SLURMD_NODENAME") != nullptr;
}

void shelter_mpi_daemons() {
  if (std::getenv("SLURM_JOB_ID") == nullptr) return;
  const std::string program = general_program().string();
  // Open MPI splits the agent at spaces. env is the second choice, as it has this option only from coreutils 8.31.
  const bool has_space = program.find(' ') != std::string::npos;
  const std::string agent = has_space ? "env --block-signal=TERM" : program + " " + kDaemonCommand;
  ::setenv("OMPI_MCA_orte_launch_agent", (agent + " orted").c_str(), 0);
  ::setenv("PRTE_MCA_prte_launch_agent", (agent + " prted").c_str(), 0);
}

void hand_over_to_mpi_daemon(const std::vector<std::string>& arguments) {
  if (arguments.size() < 2 || arguments.front() != kDaemonCommand) return;
  sigset_t blocked;
  ::sigemptyset(&blocked);
  ::sigaddset(&blocked, SIGTERM);
  ::sigprocmask(SIG_BLOCK, &blocked, nullptr);
  replace_process(std::span(arguments).subspan(1));
  throw std::system_error(errno, std::generic_category(), "cannot start Open MPI's daemon " + arguments[1]);
}

}  // namespace prl
