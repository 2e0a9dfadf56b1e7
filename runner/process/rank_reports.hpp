// How the errors and warnings of MPI ranks reach the user.
#pragma once

#include <fmt/format.h>

#include <cstdio>
#include <exception>

#include "core/process/error_text.hpp"
#include "envs/runtime/environment_warnings.hpp"
#include "parallel/transport/lifeline.hpp"

namespace prl {

class MpiSession;

// Runs `work()`, prints its exception in one line and passes that on. The printing must come before the exception leaves
// the rank's MPI session, which ends the whole job (parallel/transport/mpi/mpi_session.hpp).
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

// The ranks of an MPI job notice the same things about an environment, and the user hears each once.

// Lets only rank 0 and `first_actor`, the first rank with environments, print their warnings during the run.
void quieten_later_ranks(EnvironmentWarnings& warnings, int rank, int first_actor);

// Gathers the warnings of all ranks on rank 0, which prints the new ones. All ranks call it after the run.
void gather_warnings(EnvironmentWarnings& warnings, const MpiSession& session, int first_actor);

// A spawned actor is no rank of the learner's job and may not live to the end, so it sends each warning at once.
void send_warnings_to_learner(EnvironmentWarnings& warnings, const LifelineCall& line);

// A handler that raises in the learner the warnings that its spawned actors send.
TextHandler receiver_of_warnings(EnvironmentWarnings& warnings);

}  // namespace prl
