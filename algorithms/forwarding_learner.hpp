// A learner that passes every call on to another. Wrappers override what they change.
#pragma once

#include <memory>
#include <utility>

#include "core/learner.hpp"

namespace prl {

class ForwardingLearner : public Learner {
 public:
  explicit ForwardingLearner(std::unique_ptr<Learner> learner) : learner_(std::move(learner)) {}

  std::span<float> parameters() override { return learner_->parameters(); }
  std::span<double> joint_statistics() override { return learner_->joint_statistics(); }
  int updates_due() const override { return learner_->updates_due(); }
  void compute_gradient(int update, int shard) override { learner_->compute_gradient(update, shard); }
  int gradient_parts() const override { return learner_->gradient_parts(); }
  int part_of_parameter(std::size_t parameter) const override { return learner_->part_of_parameter(parameter); }
  bool has_common_work() const override { return learner_->has_common_work(); }
  void do_common_work(int shard, int part) override { learner_->do_common_work(shard, part); }
  void compute_gradient_part(int update, int shard, int part) override {
    learner_->compute_gradient_part(update, shard, part);
  }
  bool finishes_updates_late() const override { return learner_->finishes_updates_late(); }
  std::span<float> gradient(int shard) override { return learner_->gradient(shard); }
  void separate_parts() override { learner_->separate_parts(); }
  void join_parts() override { learner_->join_parts(); }
  std::span<float> gradient_of_part(int shard, int part) override { return learner_->gradient_of_part(shard, part); }
  void apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) override {
    learner_->apply_gradient(range, gradient, gradient_square_sum);
  }
  void finish_update() override { learner_->finish_update(); }
  void attach_buffers() override { learner_->attach_buffers(); }
  void finish_round() override { learner_->finish_round(); }
  void pass_to_round(long finished) override { learner_->pass_to_round(finished); }
  void take_agreed() override { learner_->take_agreed(); }
  void add_state(RunState& state) override { learner_->add_state(state); }
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }
  std::optional<ReplayCounts> replay_counts() const override { return learner_->replay_counts(); }

 protected:
  Learner& inner() { return *learner_; }

 private:
  std::unique_ptr<Learner> learner_;
};

}  // namespace prl
