// Rounds of MPI ranks that all collect and learn by themselves, wait for nobody, and agree at ranks that serve
// parameters or by averaging in pairs.
#pragma once

#include <memory>
#include <optional>

#include "core/actor.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/gossip/mpi_pair_averaging.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/schedule/free_worker.hpp"
#include "parallel/schedule/mpi/mpi_segment_desk.hpp"
#include "parallel/schedule/mpi/mpi_segments.hpp"
#include "runner/trainers/asynchronous_rounds.hpp"

namespace prl {

// A rank that works: its environments, parameters, gradient and learner, and the segments and whom it agrees with as it
// sees them.
class MpiLearnerMember {
 public:
  // `start`: the parameters that all ranks start from.
  MpiLearnerMember(const RunConfiguration& configuration, const NetworkLayout& layout, const MpiSession& session,
                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);

  FreeWorker& worker() { return *worker_; }
  Actor& actor() { return *actor_; }
  const Learner& learner() const { return *learner_; }
  MpiSegments& segments() { return segments_; }
  // Null where workers average in pairs.
  MpiGradientMember* servers() { return servers_.get(); }
  // Null where there are servers.
  MpiPairAveraging<float>* pairs() { return pairs_.get(); }
  // Once segments have ended.
  void leave();

 private:
  std::unique_ptr<Actor> actor_;
  AlignedBuffer<std::byte> blocks_;
  AlignedBuffer<float> own_;
  AlignedBuffer<float> gradient_;
  std::unique_ptr<Learner> learner_;
  MpiSegments segments_;
  std::optional<MpiSegmentDesk> desk_;  // where the thread beside this worker keeps it
  std::unique_ptr<MpiGradientMember> servers_;
  std::unique_ptr<MpiPairAveraging<float>> pairs_;
  std::unique_ptr<FreeWorker> worker_;
};

class MpiLearnerRounds final : public AsynchronousRounds {
 public:
  MpiLearnerRounds(const RunConfiguration& configuration, const NetworkLayout& layout, MpiSession& session,
                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);

  // After the last round: lets the others leave.
  void leave();

  // A copy of the servers', as they are now, or the average of the workers' copies as of the last round that is looked
  // at.
  std::span<float> parameters() override;
  void charge_step_cost(bool charge) override;

 private:
  void open_until(std::uint64_t limit) override { member_.segments().open_until(limit, charged_); }
  bool take(SegmentReport& report, CommunicationLedger& ledger) override;
  bool failed() const override { return failed_; }
  double work(const std::atomic<bool>& stop) override;
  void await_rest() override { member_.segments().pause(); }
  void end() override;
  double average_copies() override { return member_.pairs()->average_copies(seen(), statistics()).disagreement; }

  MpiSession& session_;
  MpiLearnerMember member_;
  bool charged_ = true;
  bool ended_ = false;
  bool failed_ = false;  // an environment of some worker
};

}  // namespace prl
