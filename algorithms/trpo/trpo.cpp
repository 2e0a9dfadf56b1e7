#include "algorithms/trpo/trpo.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "algorithms/optimisers/gradient_step.hpp"
#include "algorithms/returns/explained_variance.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

// These parameters lie between the policy's hidden layers and its head.
ParameterRange hidden_layers_of_value(const NetworkLayout& layout) {
  if (layout.stacks.size() < 2) return {};
  return {layout.stacks.back().front().weight_offset, layout.policy_head.weight_offset};
}

}  // namespace

struct TrpoLearner::Shard {
  Shard(const NetworkLayout& layout, const MinibatchPlan& plan, int epochs, int shard, int total_rows)
      : index(shard),
        rows(plan.sample_count(shard)),
        samples(layout.spec, rows),
        normaliser(layout, rows, layout.spec.sample_size()),
        region(layout, samples, rows, total_rows),
        values(make_mlp_passes(layout, {layout.stacks.back(), layout.value_head}, plan.most_rows())),
        order(area(rows, epochs)),
        inputs(area(plan.most_rows(), layout.spec.observation_size)),
        d_values(area(plan.most_rows(), 1)) {}

  int index;  // the shard's index among all learners' shards
  int rows;
  SampleColumns samples;
  ObservationNormaliser normaliser;
  const float* all_inputs = nullptr;  // the normalised observations of all samples
  TrustRegion region;
  std::unique_ptr<MlpPasses> values;
  std::vector<int> order;
  AlignedBuffer<float> inputs;
  AlignedBuffer<float> d_values;
  double entropy = 0.0;
  double squared_errors = 0.0;
};

TrpoLearner::TrpoLearner(const NetworkLayout& layout, const TrpoSetting& setting, const LearnerPlan& plan,
                         LearnerStorage storage)
    : layout_(layout),
      setting_(setting),
      seed_(plan.seed),
      samples_(plan.environments * plan.steps),
      storage_(std::move(storage)),
      sampler_(layout.spec, plan.steps, setting.gamma, setting.gae_lambda),
      minibatches_(samples_, setting.minibatch, setting.epochs, plan.shards.total),
      adam_(layout.parameter_count, {}),
      solver_(layout.log_std_offset + layout.log_std_count, static_cast<double>(setting.cg_damping),
              hidden_layers_of_value(layout)),
      start_(layout.parameter_count),
      theta_(layout.parameter_count),
      total_rounds_(plan.total_rounds) {
  for (int s = 0; s < plan.shards.count; ++s) {
    shards_.push_back(std::make_unique<Shard>(layout_, minibatches_, setting.epochs, plan.shards.first + s, samples_));
  }
}

TrpoLearner::~TrpoLearner() = default;

void TrpoLearner::ingest(const SegmentView& segment) {
  std::copy(storage_.parameters.begin(), storage_.parameters.end(), start_.data());
  statistics_ = {};
  for (const auto& shard : shards_) {
    const int first = minibatches_.first_sample(shard->index);
    sampler_.take(segment, first, first + shard->rows, shard->samples);
    shard->all_inputs = shard->normaliser.apply(start_.data(), shard->samples.observations.data(), shard->rows);
    shard->region.use_inputs(shard->all_inputs);
    minibatches_.shuffle(seed_, static_cast<std::uint64_t>(round_), shard->index, shard->order);
    shard->squared_errors = 0.0;
    std::array<double, 2> sums{};
    for (const float advantage : shard->samples.advantages.span()) {
      sums[0] += static_cast<double>(advantage);
      sums[1] += static_cast<double>(advantage) * static_cast<double>(advantage);
    }
    statistics_ = {statistics_[0] + sums[0], statistics_[1] + sums[1]};
  }
  phase_ = Phase::kGradient;
  done_ = done_in_phase_ = 0;
  policy_updates_ = 1 + setting_.cg_steps + setting_.line_search_steps;
  accepted_ = {};
}

void TrpoLearner::normalise_advantages(Shard& shard) const {
  if (!setting_.normalise_advantages || samples_ < 2) return;
  const double mean = statistics_[0] / samples_;
  const double variance = std::max(0.0, statistics_[1] - mean * statistics_[0]) / (samples_ - 1);
  const double scale = 1.0 / (std::sqrt(variance) + 1e-8);
  for (float& advantage : shard.samples.advantages.span())
    advantage = static_cast<float>((static_cast<double>(advantage) - mean) * scale);
}

void TrpoLearner::compute_gradient(int /*update*/, int shard) {
  Shard& own = *shards_[static_cast<std::size_t>(shard)];
  const std::span<float> result = gradient(shard);
  // A phase writes only its own part of the vector, so the rest is cleared when the phase begins.
  if (done_in_phase_ == 0) std::fill(result.begin(), result.end(), 0.0F);
  if (phase_ == Phase::kGradient) {
    normalise_advantages(own);
    own.entropy = own.region.gradient(start_.data(), result);
  } else if (phase_ == Phase::kFisher) {
    own.region.fisher_product(start_.data(), solver_.direction(), result);
  } else if (phase_ == Phase::kLineSearch) {
    const TrustRegion::Trial trial = own.region.trial(theta_.data());
    result[0] = static_cast<float>(trial.improvement);
    result[1] = static_cast<float>(trial.divergence);
  } else {
    value_gradient(done_in_phase_, own, result);
  }
}

void TrpoLearner::value_gradient(int update, Shard& shard, std::span<float> result) const {
  const float* theta = update == 0 ? theta_.data() : storage_.parameters.data();
  const int size = layout_.spec.observation_size;
  const std::span<const int> rows = minibatches_.part(shard.order, update, shard.index);
  float* input = shard.inputs.data();
  for (const int row : rows) input = std::copy_n(shard.all_inputs + area(row, size), size, input);
  const float* values = shard.values->forward(theta, shard.inputs.data(), static_cast<int>(rows.size()));
  const float weight = 2.0F / static_cast<float>(minibatches_.total_rows(update));
  for (std::size_t r = 0; r < rows.size(); ++r) {
    const float error = values[r] - shard.samples.returns[area(rows[r], 1)];
    shard.d_values[r] = weight * error;
    shard.squared_errors += static_cast<double>(error * error);
  }
  shard.values->backward(theta, shard.d_values.data(), result);
}

void TrpoLearner::apply_gradient(ParameterRange range, std::span<const float> gradient,
                                 double /*gradient_square_sum*/) {
  float* to = storage_.parameters.data() + range.begin;
  if (phase_ != Phase::kValues) {
    std::copy_n(gradient.data() + range.begin, range.size(), to);
    return;
  }
  if (done_in_phase_ == 0) std::copy_n(theta_.data() + range.begin, range.size(), to);
  adam_.step(range, storage_.parameters, gradient, 1.0F, learning_rate_of(setting_, round_, total_rounds_));
}

void TrpoLearner::finish_update() {
  const float* sums = storage_.parameters.data();
  ++done_;
  ++done_in_phase_;
  if (phase_ == Phase::kGradient) {
    solver_.start(sums);
    phase_ = Phase::kFisher;
    done_in_phase_ = 0;
  } else if (phase_ == Phase::kFisher) {
    solver_.step(sums);
    if (solver_.converged() || done_in_phase_ == setting_.cg_steps) begin_line_search();
  } else if (phase_ == Phase::kValues) {
    adam_.finish_update();
  } else if (sums[0] > 0.0F && sums[1] <= setting_.target_kl) {
    accepted_ = {static_cast<double>(sums[0]), static_cast<double>(sums[1])};
    begin_values();
  } else if (done_in_phase_ < setting_.line_search_steps) {
    try_step(length_ * static_cast<double>(setting_.line_search_shrink));
  } else {
    std::copy_n(start_.data(), start_.size(), theta_.data());
    begin_values();
  }
}

void TrpoLearner::begin_line_search() {
  std::copy_n(start_.data(), start_.size(), theta_.data());
  const double curvature = solver_.curvature();
  if (!(curvature > 0.0)) return begin_values();
  phase_ = Phase::kLineSearch;
  done_in_phase_ = 0;
  try_step(std::sqrt(2.0 * static_cast<double>(setting_.target_kl) / curvature));
}

void TrpoLearner::try_step(double length) {
  length_ = length;
  const std::span<const double> x = solver_.solution();
  for (std::size_t i = 0; i < x.size(); ++i) theta_[i] = start_[i] + static_cast<float>(length * x[i]);
}

void TrpoLearner::begin_values() {
  phase_ = Phase::kValues;
  done_in_phase_ = 0;
  policy_updates_ = done_;
}

void TrpoLearner::add_state(RunState& state) {
  state.add_value("round", round_);
  adam_.add_state(state);
}

Diagnostics TrpoLearner::diagnostics() const {
  double rows = 0.0;
  double entropy = 0.0;
  double squared_errors = 0.0;
  ExplainedVariance explained;
  for (const auto& shard : shards_) {
    rows += shard->rows;
    entropy += shard->entropy;
    squared_errors += shard->squared_errors;
    explained.add(shard->samples.returns.data(), shard->samples.values.data(), shard->rows);
  }
  return {.policy_loss = -accepted_.improvement,
          .value_loss = squared_errors / (rows * setting_.epochs),
          .entropy = entropy * samples_ / rows,
          .approximate_kl = accepted_.divergence,
          .explained_variance = explained.value()};
}

}  // namespace prl
