// Open MPI spends most of its start on looking for network cards and other devices, which ranks of one host do not use.
#pragma once

namespace prl {

// Sets variables that leave out those searches and speed up messages in shared memory, for the mpirun that this process
// is about to start. Sets none that the user has set. Sets none at all if ranks may start on other hosts, if the
// environment or a parameter file chooses or tunes a transport, or if the parameter files of that mpirun cannot be found.
// With those defaults, an mpirun of Open MPI 4 also gets a session folder of its own.
void set_one_host_defaults(int open_mpi_major);

}  // namespace prl
