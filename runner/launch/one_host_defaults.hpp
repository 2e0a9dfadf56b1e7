// Open MPI spends most of its start on looking for network cards and other devices, which ranks of one host do not use.
#pragma once

namespace prl {

// Whether a launcher of Open MPI that this process starts is known to keep all ranks on this host. That is unknown if its
// parameter files cannot be found.
bool launcher_stays_on_this_host();

// Sets variables that leave out those searches and speed up messages in shared memory, for an mpirun that stays on this
// host. Sets none that the user has set, and none at all if the environment or a parameter file chooses or tunes a transport.
// With those defaults, an mpirun of Open MPI 4 also gets a session folder of its own.
void set_one_host_defaults(int open_mpi_major);

}  // namespace prl
