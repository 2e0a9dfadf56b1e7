// Rounds of MPI ranks that all collect and learn by themselves, wait for nobody, and agree at ranks that serve
// parameters or by averaging in pairs.
// A round is what it is where workers share memory (runner/trainers/free_learner_rounds.hpp).
#pragma once

#include <memory>
#include <optional>

#include "core/actor.hpp"
#include "core/aligned_buffer.hpp"
#include "parallel/agree/gossip/mpi_pair_averaging.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/schedule/free_worker.hpp"
#include "parallel/schedule/mpi/mpi_segment_desk.hpp"
#include "parallel/schedule/mpi/mpi_segments.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/trainers/round_runner.hpp"
#include "runner/trainers/segment_counts.hpp"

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

// Worker 0: it works like the others and counts the rounds.
class MpiLearnerRounds final : public RoundRunner {
 public:
  MpiLearnerRounds(const RunConfiguration& configuration, const NetworkLayout& layout, MpiSession& session,
                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);

  // After the last round: lets the others leave.
  void leave();

  // A copy of the servers', as they are now, or the average of the workers' copies as of the last round that is looked
  // at.
  std::span<float> parameters() override;
  // RoundSeconds::learn is worker 0's own; collect is all the rest.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;
  void pause() override;
  void charge_step_cost(bool charge) override;
  // The parameters, once nobody works.
  void add_state(RunState& state) override;
  // By all workers, those of the segments of the round.
  int updates_of_round() const override { return counts_.updates(); }
  Diagnostics diagnostics() const override { return member_.learner().diagnostics(); }
  std::optional<ReplayCounts> replay_counts() const override { return counts_.replay_counts(); }
  CommunicationLedger communication() override { return counts_.ledger(); }
  void reset_communication() override { counts_.ledger().reset(); }

 private:
  void take(RoundOutcome& outcome, const SegmentReport& report);
  void average_members(RoundOutcome& outcome);
  void give_up();

  const RunConfiguration& configuration_;
  MpiSession& session_;
  MpiLearnerMember member_;
  SegmentCounts counts_;
  AlignedBuffer<float> seen_;  // what parameters() found
  bool charged_ = true;
  bool ended_ = false;
  bool failed_ = false;        // an environment of some worker
  std::uint64_t first_round_;  // of this job
  std::uint64_t round_;
  double running_since_seconds_ = 0.0;  // 0: nobody works
  double paused_seconds_ = 0.0;         // of the next round, worked before a pause
};

}  // namespace prl
