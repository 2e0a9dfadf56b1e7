// Where the weights of a round lie for an MPI rank that collects, and which ranks have to be sent them.
//
//   to ranks    every rank has a copy of its own                                  W - 1 messages
//   to hosts    the ranks of a host share one copy, which the first one receives   H - 1 messages
//
// On the learner's host that copy is the learner's own parameters. Nobody reads a copy while it is written: rank 0 learns,
// and sends the next weights, only when every rank has answered the last round.
//
// Source: Hoefler et al., "MPI + MPI: a new hybrid approach to parallel programming with MPI plus shared memory", 2013.
// Deviation: no MPI window (transport/mpi_shared_region.hpp says why).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/process/huge_page_array.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "parallel/transport/shared_region.hpp"

namespace prl {

class MpiWeights {
 public:
  // Collective where the plan broadcasts to hosts. `session` must outlive it. Throws std::runtime_error where ranks can't
  // share memory.
  MpiWeights(const CollectionPlan& plan, const MpiSession& session);

  // [parameter_count]. Only rank 0 writes them, between rounds.
  std::span<float> values() const { return values_; }

  // Whether `rank`, 1 or more, expects them as a message with kWeightsTag.
  bool sent_to(int rank) const { return sent_to_[static_cast<std::size_t>(rank)] != 0; }

  // Rank 0, once a round and before its commands: values() are this round's.
  void publish();

  // The others, once a round and after its command: blocks until values() are this round's. Throws std::runtime_error.
  void pick_up();

 private:
  void share_on_host(std::size_t parameter_count);

  const MpiSession& session_;
  std::vector<int> sent_to_;  // by rank
  HugePageArray<float> own_;
  std::unique_ptr<SharedRegion> region_;
  std::span<float> values_;
  std::uint64_t round_ = 0;
  std::atomic<std::uint64_t>* round_on_host_ = nullptr;  // of the shared copy; null where there is none
};

}  // namespace prl
