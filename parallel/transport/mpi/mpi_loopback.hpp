// Keeps MPI's listening sockets on the loopback interface where a job has one host.
//
// Open MPI and MPICH's launcher bind them to all interfaces, whichever their settings name
// (https://github.com/open-mpi/ompi/issues/14441), and neither authenticates callers.
// So bind() is replaced (mpi_loopback_bind.hpp): in a rank while MPI starts, and in
// a launcher by a preloaded library (parallel/host/loopback_library.cpp).
#pragma once

#include <optional>
#include <string>

namespace prl {

// Tells MPI that ranks reach each other over loopback, unless the user has chosen the interfaces.
void choose_loopback();

// Whether ranks reach each other over loopback alone, by the user's choice or by choose_loopback().
bool loopback_is_chosen();

// Whether this rank's job is known to have one host. Ranks that it spawns are other jobs.
bool job_has_one_host();

// Whether the program was installed with the library that confines launchers.
bool has_loopback_library();

// Makes the next launcher that this process starts listen on loopback. Its ranks do not inherit the library.
void preload_loopback_library();

// Encloses MPI_Init. If loopback is chosen, this rank listens there, and so does the daemon that Open MPI starts for a
// process without a launcher.
class LoopbackStart {
 public:
  LoopbackStart();
  ~LoopbackStart();
  LoopbackStart(const LoopbackStart&) = delete;
  LoopbackStart& operator=(const LoopbackStart&) = delete;

 private:
  bool preloads_ = false;
  std::optional<std::string> users_preload_;
};

}  // namespace prl
