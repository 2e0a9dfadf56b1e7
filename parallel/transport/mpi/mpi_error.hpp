// MPI's return codes as exceptions. MPI's own reaction to an error, ending the job, is switched off by MpiSession.
#pragma once

#include <stdexcept>
#include <string>

#include "parallel/transport/mpi/mpi_c.hpp"

namespace prl {

// `action` completes "MPI could not ...".
inline void check_mpi(int code, const char* action) {
  if (code == MPI_SUCCESS) return;
  char text[MPI_MAX_ERROR_STRING] = "unknown error";
  int length = 0;
  MPI_Error_string(code, text, &length);
  std::string message = "MPI could not ";
  message.append(action).append(": ").append(text);
  throw std::runtime_error(message.append("; see mpirun's own message for the rank that failed, and run again"));
}

}  // namespace prl
