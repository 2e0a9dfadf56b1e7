// Rounds of workers that all collect and learn by themselves and wait for nobody: they step parameters that they share
// without locks (A3C, where the rule is A2C's), have a server step its own by their gradients, or learn on parameters of
// their own and merge them with a server's or average them in pairs (AD-PSGD).
#pragma once

#include <memory>
#include <optional>

#include "core/actor.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "parallel/agree/hogwild_parameters.hpp"
#include "parallel/agree/parameter_agreement.hpp"
#include "parallel/agree/server/merging_server.hpp"
#include "parallel/schedule/companions.hpp"
#include "parallel/schedule/free_worker.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/asynchronous_rounds.hpp"

namespace prl {

// What the workers of a run share: the parameters, in the form that the agreement wants, and the tickets.
class FreeLearnerBoard {
 public:
  explicit FreeLearnerBoard(const RunConfiguration& configuration, std::size_t parameter_count);

  std::size_t size_bytes() const { return parameter_count_ * sizeof(float); }
  // As they are now, of workers that have none in common not to be asked for; before anybody works.
  void load(std::span<float> to, const Waiter& waiter);
  void store(std::span<const float> from);
  // Of workers that average in pairs, while none of them works: writes the average of their copies, returns how far
  // these are apart.
  double average_copies(std::span<float> to, UnmeasuredRange unmeasured = {});

  // What workers step by their gradients; null where they merge parameters of their own.
  HogwildParameters* stepped() { return stepped_ ? &*stepped_ : nullptr; }
  // Whether copies and steps of these take turns.
  bool locked() const { return locked_; }
  // What they merge them with; else null.
  ServedParameters<float>* merged() { return merged_ ? &*merged_ : nullptr; }
  // Their copies, where they average in pairs; else null.
  GossipBoard<float>* copies() { return copies_ ? &*copies_ : nullptr; }
  SegmentTickets& tickets() { return tickets_; }

  // Puts right what a worker that has died held, as far as nobody has to be waited for. Returns whether it had finished a
  // segment since it was started.
  bool recover(int worker);
  // Segments and merges of FaultCounts.
  FaultCounts counts() const;
  // Whether the run's initial parameters were stored.
  bool has_parameters() const { return words_.stored.load(); }

 private:
  struct Words {
    std::atomic<bool> stored{false};
  };

  std::size_t parameter_count_;
  bool locked_;
  std::optional<HogwildParameters> stepped_;
  SharedRegion region_;
  Words& words_;
  std::optional<ServedParameters<float>> merged_;
  std::optional<GossipBoard<float>> copies_;
  SegmentTickets tickets_;
};

// A worker's environments, parameters of its own or a copy, gradient and learner.
class FreeLearnerMember {
 public:
  // `waiter` is how it waits for its turn at the server or at a copy.
  FreeLearnerMember(const RunConfiguration& configuration, const NetworkLayout& layout, FreeLearnerBoard& board,
                    int worker, std::unique_ptr<Actor> actor, Waiter waiter);

  FreeWorker& worker() { return *worker_; }
  Actor& actor() { return *actor_; }
  Learner& learner() { return *learner_; }
  const Learner& learner() const { return *learner_; }
  // The run's initial ones until it works; of a worker in the place of one that died, those that all share.
  std::span<const float> own() const { return own_; }

 private:
  std::unique_ptr<Actor> actor_;
  AlignedBuffer<std::byte> blocks_;
  AlignedBuffer<float> storage_;  // of own_, where the board has none
  std::span<float> own_;
  AlignedBuffer<float> gradient_;
  std::unique_ptr<Learner> learner_;
  std::unique_ptr<ParameterAgreement<float>> server_;  // null where it meets none
  std::unique_ptr<PairAveraging<float>> pairs_;        // null where it has no neighbours
  std::unique_ptr<FreeWorker> worker_;
};

class FreeLearnerRounds final : public AsynchronousRounds {
 public:
  // Initialises the parameters from the run's seed.
  FreeLearnerRounds(const RunConfiguration& configuration, const NetworkLayout& layout, FreeLearnerBoard& board,
                    std::unique_ptr<Actor> actor, Companions& others);

  // A copy, as it is now; of workers that average in pairs, their average when it was last looked at.
  std::span<float> parameters() override;
  void charge_step_cost(bool charge) override;
  // Once nobody works: parameters, those of a server or the average of the copies, and what lies beside them in memory that
  // all share; of learners what all have in common, as worker 0 has it.
  void add_state(RunState& state) override;
  std::optional<FaultCounts> faults() const override;

 private:
  void open_until(std::uint64_t limit) override { board_.tickets().open_until(limit); }
  bool take(SegmentReport& report, CommunicationLedger& /*ledger*/) override { return board_.tickets().take(report); }
  bool failed() const override { return board_.tickets().ended().load(); }
  double work(const std::atomic<bool>& stop) override;
  void await_rest() override { board_.tickets().pause(waiter_until(stop_requested())); }
  void end() override { board_.tickets().end(); }
  double average_copies() override { return board_.average_copies(seen(), statistics()); }
  Waiter waiter_until(const std::atomic<bool>& stop);

  FreeLearnerBoard& board_;
  Companions& others_;
  FreeLearnerMember member_;
  HogwildState kept_;  // as of the last checkpoint
};

}  // namespace prl
