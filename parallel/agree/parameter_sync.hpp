// How learners that each hold all of the parameters become one: each takes updates of its own, and now and then it meets
// the others, or a server, and goes on with what came out.
//
// The parameters are a network's (float) or a Q table (double). A network's flat buffer also holds the normaliser's
// statistics, which NetworkSync (network_sync.hpp) keeps from a method.
//
// Synchronous learners all call meet() equally often and in the same order. An asynchronous one calls it when it likes.
#pragma once

#include <span>

#include "core/run_state.hpp"
#include "parallel/transport/communication.hpp"

namespace prl {

// What a member learns of a meeting.
struct Meeting {
  long lag = 0;  // merges by others since this member's last one; 0 in lock-step
};

template <typename Scalar>
class ParameterSync {
 public:
  virtual ~ParameterSync() = default;

  // `parameters` are this member's own, after its updates; afterwards those that it goes on with. Every member's have the
  // same length, which was given when the agreement was made. Throws WorkerDied or std::runtime_error.
  virtual Meeting meet(std::span<Scalar> parameters) = 0;

  // Adds what this member's next meetings depend on beside the parameters that all started or went on with. Between
  // meetings only.
  virtual void add_state(RunState& /*state*/) {}

  // What this member sent or read.
  virtual CommunicationLedger& ledger() = 0;
};

}  // namespace prl
