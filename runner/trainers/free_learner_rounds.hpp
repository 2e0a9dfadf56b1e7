// Rounds of workers that all collect and learn by themselves and wait for nobody: they step parameters that they share
// without locks (A3C, where the rule is A2C's), have a server step its own by their gradients, or learn on parameters of
// their own and merge them with a server's or average them in pairs (AD-PSGD).
#pragma once

#include "parallel/agree/shared_statistics.hpp"
#include "parallel/schedule/companions.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/trainers/asynchronous_rounds.hpp"
#include "runner/trainers/shared_models.hpp"

namespace prl {

// What the workers of a run share: the model, in the form that the agreement wants, the tickets, and the pool of
// normalisation statistics.
class FreeLearnerBoard {
 public:
  explicit FreeLearnerBoard(const RunConfiguration& configuration, std::size_t parameter_count);

  SharedModel& model() { return *model_; }
  SegmentTickets& tickets() { return tickets_; }
  // Gives a worker its access to the pool, or null if the run has none.
  std::unique_ptr<StatisticsPool> join_pool(int worker, const Waiter& waiter);
  // Gives a worker its place in the rotation of the model, in which it takes turns after every `period`-th segment.
  RotationPlace join_rotation(int worker, int period, const Waiter& waiter);
  // Stores the run's initial parameters, before anybody works.
  void store(std::span<const float> from);
  bool has_parameters() const { return stored_.load(); }
  // Puts right what a worker that has died held, as far as nobody has to be waited for. Returns whether it had finished a
  // segment since it was started.
  bool recover(int worker);
  // Segments and merges of FaultCounts.
  FaultCounts counts() const;

  // Programs of earlier releases call the following. A pointer is null if the model is of another type.
  std::size_t size_bytes() const { return parameter_count_ * sizeof(float); }
  void load(std::span<float> to, const Waiter& waiter) { model_->load(to, waiter); }
  double average_copies(std::span<float> to, UnmeasuredRange skipped = {}) { return model_->average(to, skipped); }
  bool locked() const { return as<GradientServerModel>() || as<MergingServerModel>(); }
  HogwildParameters* stepped() { return as<HogwildModel>() ? &as<HogwildModel>()->parameters : nullptr; }
  ServedParameters<float>* merged() { return as<MergingServerModel>() ? &as<MergingServerModel>()->server : nullptr; }
  GossipBoard<float>* copies() { return as<GossipModel>() ? &as<GossipModel>()->copies : nullptr; }

 private:
  template <typename Model>
  Model* as() const {
    return dynamic_cast<Model*>(model_.get());
  }

  RotationPlace place_in(Rotation* rotation, int worker, int period, const Waiter& waiter);

  std::size_t parameter_count_;
  SharedRegion region_;
  std::atomic<bool>& stored_;
  SegmentTickets tickets_;
  std::unique_ptr<SharedModel> model_;
  UnmeasuredRange statistics_;
  std::unique_ptr<SharedStatistics> pool_;
  // The model and the pool have a rotation each, so that a turn at the pool holds nobody up at the model.
  std::unique_ptr<Rotation> model_rotation_;
  std::unique_ptr<Rotation> pool_rotation_;
};

class FreeLearnerMember : public AsynchronousLearner {
 public:
  // `waiter` is how it waits for its turn at the server or at a copy.
  FreeLearnerMember(const RunConfiguration& configuration, const NetworkLayout& layout, FreeLearnerBoard& board,
                    int worker, std::unique_ptr<Actor> actor, Waiter waiter);
  FreeLearnerMember(FreeLearnerMember&&) = default;
  FreeLearnerMember& operator=(FreeLearnerMember&&) = default;
  ~FreeLearnerMember() { destroy_worker(); }

 private:
  ModelLink link_;
};

class FreeLearnerRounds final : public AsynchronousRounds {
 public:
  // Initialises the parameters from the run's seed.
  FreeLearnerRounds(const RunConfiguration& configuration, const NetworkLayout& layout, FreeLearnerBoard& board,
                    std::unique_ptr<Actor> actor, Companions& others);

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
  void await_workers() override { board_.tickets().await_workers(waiter_until(stop_requested())); }
  void await_report(const std::atomic<bool>& stop) override { board_.tickets().await_report(waiter_until(stop)); }
  void await_rest() override;
  void end() override { board_.tickets().end(); }
  void load_central() override;
  double average_copies() override;
  Waiter waiter_until(const std::atomic<bool>& stop);

  FreeLearnerBoard& board_;
  Companions& others_;
  FreeLearnerMember member_;
};

}  // namespace prl
