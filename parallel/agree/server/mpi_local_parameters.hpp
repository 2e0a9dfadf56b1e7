// Lets rank 0 read the local parameters of the other workers of an MPI job while they rest, so that it can evaluate
// what they have not yet merged (unmerged_learning.hpp). These messages measure, and are not counted.
#pragma once

#include <cstdint>
#include <vector>

#include "parallel/agree/server/mpi_server_messages.hpp"
#include "parallel/agree/server/unmerged_learning.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {

// Every function takes the calling worker's own parameters, and the number of rollouts that it has learned from.
class MpiLocalParameters {
 public:
  // The first `workers` ranks take part. `session` must outlive this.
  MpiLocalParameters(const MpiSession& session, int workers, int rollouts_between_merges)
      : session_(session), workers_(workers), period_(rollouts_between_merges), dismissed_(session.rank() >= workers) {}

  // Rank 0 calls this with the server's parameters in `served`.
  void include_unmerged(std::span<const float> own, std::uint64_t rollouts, std::span<float> served) const {
    std::vector<std::vector<float>> copies(static_cast<std::size_t>(workers_));
    std::vector<LocalParameters> workers{{own.data(), rollouts}};
    for (int rank = 1; rank < workers_; ++rank) {
      std::vector<float>& copy = copies[static_cast<std::size_t>(rank)];
      copy.resize(own.size());
      call(rank, Request::kSend);
      channel<std::uint64_t>().receive(rank, {&rollouts, 1});
      channel<float>().receive(rank, copy);
      workers.push_back({copy.data(), rollouts});
    }
    prl::include_unmerged(workers, period_, served);
  }

  // The other ranks call this, which answers rank 0 if it has asked.
  void answer(std::span<const float> own, std::uint64_t rollouts) {
    if (dismissed_ || !channel<Request>().probe(0)) return;
    Request request = Request::kLeave;
    channel<Request>().receive(0, {&request, 1});
    dismissed_ = request == Request::kLeave;
    if (dismissed_) return;
    channel<std::uint64_t>().send(0, {&rollouts, 1});
    channel<float>().send(0, own);
  }

  // Rank 0 may still ask after the last segment of an interrupted run, so the others stay until it leaves.
  void leave(std::span<const float> own, std::uint64_t rollouts) {
    if (session_.rank() == 0) {
      for (int rank = 1; rank < workers_; ++rank) call(rank, Request::kLeave);
      return;
    }
    session_.waiting().until([&] {
      answer(own, rollouts);
      return dismissed_;
    });
  }

 private:
  enum class Request : std::uint8_t { kSend, kLeave };

  template <typename Value>
  MpiChannel<Value> channel() const {
    return {session_, kLocalParametersTag};
  }

  void call(int rank, Request request) const { channel<Request>().send(rank, {&request, 1}); }

  const MpiSession& session_;
  int workers_;
  int period_;
  bool dismissed_;
};

}  // namespace prl
