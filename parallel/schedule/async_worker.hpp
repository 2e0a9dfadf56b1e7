// One worker of several that learn side by side and wait for nobody: it collects a segment, learns from it, and goes on.
// What it fetches before and leaves behind after is its agreement's: hogwild_worker.hpp, server_worker.hpp.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/actor.hpp"
#include "core/learner.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "parallel/schedule/segment_tickets.hpp"

namespace prl {

class AsyncWorker {
 public:
  // `learner` computes from its parameters(), with which `actor` acts, and takes `segment`, the blocks of this worker's
  // environments, as the whole of its batch. All must outlive it. Episodes whose return exceeds `solved_return` count as
  // solved.
  AsyncWorker(int worker, Actor& actor, Learner& learner, const SegmentView& segment,
              std::optional<double> solved_return);
  virtual ~AsyncWorker() = default;

  // For an actor that staggers its resets.
  void leave_out_first_episodes() { episodes_.leave_out_first_episodes(); }
  // In a run that goes on: its workers have had that many segments together.
  void start_after(long segments) { segments_before_ = segments; }
  // The next segment is that number, from 0, of those that all workers begin. The learner anneals by it, so that a worker
  // that has more of them than others does not run out of step size.
  // Its actor explores by it too.
  void pass_to_segment(std::uint64_t number);
  // Says how many workers the run has, whose segments together make a round.
  void work_among(int workers) { workers_ = static_cast<std::uint64_t>(workers); }
  // From now on the worker exchanges in the gate's order. Over MPI the servers keep that order, and it needs no place.
  void follow(const ExchangeGate& gate) { pulls_in_turn_ = gate.repeatable(); }
  void wait_at(GatePlace place) { place_ = std::move(place); }
  // The segments that this worker has learned from, and those of dead ones that it stands in for.
  std::uint64_t segments_done() const { return segments_done_; }
  void stand_in_after(std::uint64_t segments) { segments_done_ = segments; }

  // One segment. Returns false if it was given up because `stop` was set or the environment failed, before any update.
  bool work(const std::atomic<bool>& stop, SegmentReport& report);

  // Segment after segment, until they end.
  void serve(SegmentTickets& tickets, const Waiter& waiter);

 protected:
  int worker() const { return worker_; }
  Learner& learner() { return learner_; }
  // Whether a pull belongs to the turn of the push before it. Otherwise the worker pulls as late as it can.
  bool pulls_in_turn() const { return pulls_in_turn_; }
  // These two enclose every exchange with the other workers.
  void await_turn() const { place_.await_turn(); }
  void pass_turn(bool last_of_segment = true) const { place_.pass_turn(last_of_segment); }
  // Whether the segment that is being learned from is every `period`-th.
  bool completes_period(int period) const { return (segments_done_ + 1) % static_cast<std::uint64_t>(period) == 0; }

 private:
  // Before the segment: the parameters to act with.
  virtual void prepare(SegmentReport& report) = 0;
  // All updates that the ingested segment makes due.
  virtual void learn(SegmentReport& report) = 0;

  int worker_;
  Actor& actor_;
  Learner& learner_;
  SegmentView segment_;
  EpisodeReturns episodes_;
  long segments_before_ = 0;
  std::uint64_t segments_done_ = 0;
  std::optional<std::uint64_t> workers_;
  bool pulls_in_turn_ = false;
  GatePlace place_;
};

}  // namespace prl
