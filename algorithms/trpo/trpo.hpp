// Trust region policy optimisation as a Learner.
//
//   for every round: A, R by GAE;  g = grad L;  x = (F + damping I)^-1 g by conjugate gradient (trust_region.hpp);
//     theta <- theta + c^k sqrt(2 delta / x.Fx) x  for the first k at which D <= delta and L has improved, if there is one;
//     then epochs of Adam on the value network's squared error
//
// Source: Schulman et al., "Trust region policy optimization" (ICML 2015), section 6 and appendix C; the value network and
// the damping are as in sb3-contrib.
//
// Every sum over the samples is one of the Learner's updates: g, each Fisher product, each trial of the line search,
// and each minibatch of the value network. TRPO therefore works with any all-reduce. An all-reduce distributes only the
// parameter vector, so that vector carries the sums while a private copy holds theta. It holds theta again after the
// first value update.
#pragma once

#include <memory>
#include <vector>

#include "algorithms/optimisers/adam.hpp"
#include "algorithms/ppo/minibatch_plan.hpp"
#include "algorithms/trpo/conjugate_gradient.hpp"
#include "algorithms/trpo/trpo_setting.hpp"
#include "algorithms/trpo/trust_region.hpp"
#include "core/learner.hpp"

namespace prl {

class TrpoLearner final : public Learner {
 public:
  TrpoLearner(const NetworkLayout& layout, const TrpoSetting& setting, const LearnerPlan& plan, LearnerStorage storage);
  ~TrpoLearner() override;

  std::span<float> parameters() override { return storage_.parameters; }
  void ingest(const SegmentView& segment) override;
  // The sum of the advantages and the sum of their squares.
  std::span<double> joint_statistics() override { return statistics_; }
  // The count is an upper bound until the line search has ended.
  int updates_due() const override { return policy_updates_ + minibatches_.updates(); }
  void compute_gradient(int update, int shard) override;
  std::span<float> gradient(int shard) override { return storage_.gradients[static_cast<std::size_t>(shard)]; }
  void apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) override;
  void finish_update() override;
  void finish_round() override { ++round_; }
  void pass_to_round(long finished) override { round_ = finished; }
  void add_state(RunState& state) override;
  // approximate_kl is the exact D of the accepted step, and policy_loss its -L; both are 0 if none was accepted.
  Diagnostics diagnostics() const override;

 private:
  enum class Phase : std::uint8_t { kGradient, kFisher, kLineSearch, kValues };
  struct Shard;

  void normalise_advantages(Shard& shard) const;
  void value_gradient(int update, Shard& shard, std::span<float> result) const;
  void begin_line_search();
  void try_step(double length);
  void begin_values();

  NetworkLayout layout_;
  TrpoSetting setting_;
  std::uint64_t seed_;
  int samples_;  // samples in a round, over all shards
  LearnerStorage storage_;
  AdvantageSampler sampler_;
  MinibatchPlan minibatches_;
  Adam adam_;
  ConjugateGradient solver_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::array<double, 2> statistics_{};
  AlignedBuffer<float> start_;  // theta_0
  AlignedBuffer<float> theta_;  // the line search's current candidate
  Phase phase_ = Phase::kGradient;
  int done_ = 0;  // updates of this round
  int done_in_phase_ = 0;
  int policy_updates_ = 0;
  double length_ = 0.0;
  TrustRegion::Trial accepted_;
  long round_ = 0;
  long total_rounds_;
};

}  // namespace prl
