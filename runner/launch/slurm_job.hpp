// The preparations for starting MPI ranks inside a Slurm job.
#pragma once

#include <string>
#include <vector>

namespace prl {

// A command typed into `srun --pty bash` inherits the variables of a task, though no other task runs it. This removes
// them. Call it before threads start.
void leave_interactive_step();

// Whether this process runs on the only node of a Slurm job. The shell of salloc may run on a login node instead.
bool is_on_only_node_of_job();

// scancel and pre-emption send SIGTERM to mpirun's daemons on the other nodes, which would kill the ranks before the
// run is saved. This makes mpirun start them through this program, unless the user has named a launch agent.
void shelter_mpi_daemons();

// Replaces this process by the daemon, with SIGTERM blocked, if `arguments` are those of such a start.
// Throws std::system_error.
void hand_over_to_mpi_daemon(const std::vector<std::string>& arguments);

}  // namespace prl
