// What goes wrong on a rank is told before it leaves the rank's MPI session, which then ends the whole job, this
// process included (parallel/transport/mpi/mpi_session.hpp).
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <exception>

#include "core/process/error_text.hpp"

namespace prl {

// Runs `work()`. An exception of it is printed in one line and passed on.
template <typename Work>
void tell_errors_of_rank(int rank, const Work& work) {
  try {
    work();
  } catch (const std::exception& error) {
    const std::string who = rank == 0 ? "" : fmt::format("rank {}: ", rank);
    fmt::print(stderr, "prl: {}{}\n", who, error_text(error));
    throw;
  }
}

}  // namespace prl
