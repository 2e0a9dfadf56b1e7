// Rounds of MPI ranks that all collect and learn by themselves, wait for nobody, and agree at ranks that serve
// parameters or by averaging in pairs.
#pragma once

#include "parallel/schedule/mpi/mpi_segments.hpp"
#include "runner/trainers/asynchronous_rounds.hpp"
#include "runner/trainers/mpi_peers.hpp"

namespace prl {

// A rank that works, with the segments and whom it agrees with as it sees them.
class MpiLearnerMember : public AsynchronousLearner {
 public:
  // `start`: the parameters that all ranks start from.
  MpiLearnerMember(const RunConfiguration& configuration, const NetworkLayout& layout, const MpiSession& session,
                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);
  MpiLearnerMember(MpiLearnerMember&&) = default;
  ~MpiLearnerMember() { destroy_worker(); }

  MpiSegments& segments() { return segments_; }
  MpiPeers& peers() { return *peers_; }
  // Once segments have ended.
  void leave() { peers_->leave(); }

  // Programs of earlier releases call these two. A pointer is null if the peers are of another type.
  MpiGradientMember* servers() { return dynamic_cast<MpiGradientMember*>(&peers_->link()); }
  MpiPairAveraging<float>* pairs() { return dynamic_cast<MpiPairAveraging<float>*>(&peers_->link()); }

 private:
  MpiSegments segments_;
  std::unique_ptr<MpiPeers> peers_;
};

class MpiLearnerRounds final : public AsynchronousRounds {
 public:
  MpiLearnerRounds(const RunConfiguration& configuration, const NetworkLayout& layout, MpiSession& session,
                   const MpiServerRanks& ranks, std::unique_ptr<Actor> actor, std::span<const float> start);

  // After the last round: lets the others leave.
  void leave();

  void charge_step_cost(bool charge) override;

 private:
  void open_until(std::uint64_t limit) override { member_.segments().open_until(limit, charged_); }
  bool take(SegmentReport& report, CommunicationLedger& ledger) override;
  bool failed() const override { return failed_; }
  double work(const std::atomic<bool>& stop) override;
  void await_workers() override { member_.segments().pause(); }
  void await_report(const std::atomic<bool>& stop) override;
  void await_rest() override;
  void end() override;
  void load_central() override { member_.peers().load(seen()); }
  double average_copies() override { return member_.peers().average(seen(), statistics()); }

  MpiSession& session_;
  MpiLearnerMember member_;
  bool charged_ = true;
  bool ended_ = false;
  bool failed_ = false;  // an environment of some worker
};

}  // namespace prl
