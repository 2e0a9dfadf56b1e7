#include "algorithms/reinforce/reinforce.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "algorithms/networks/divided_loss.hpp"
#include "algorithms/returns/discounted_returns.hpp"
#include "algorithms/returns/explained_variance.hpp"

namespace prl {
namespace {

// Rows that go through the network at a time: activations of 128 units then fit a core's second-level cache.
constexpr int kChunkRows = 1024;

// Each chunk's gradient is copied from a GPU, so a chunk there is as large as a gigabyte of activations allows. The
// activations of a user's module are unknown.
int chunk_rows_for(const NetworkSpec& spec, int most_rows) {
  if (spec.device == Device::kCpu || spec.module != nullptr || spec.image) return kChunkRows;
  constexpr int kMostActivations = 1 << 28;
  int activations = spec.observation_size + spec.head_size;
  for (const auto* widths : {&spec.hidden, &spec.policy_hidden, &spec.value_hidden}) {
    for (const int width : *widths) activations += 2 * width;
  }
  return std::max(kChunkRows, std::min(most_rows, kMostActivations / activations));
}

}  // namespace

struct ReinforceLearner::Shard {
  Shard(const NetworkLayout& layout, const ReinforceSetting& setting, const LearnerPlan& plan, int s)
      : first(plan.first_environment(s)),
        count(plan.first_environment(s + 1) - first),
        chunk_rows(chunk_rows_for(layout.spec, count * plan.steps)),
        observations(area(count * plan.steps, layout.spec.sample_size())),
        actions(area(count * plan.steps, layout.spec.action_size())),
        returns(area(count * plan.steps, 1)),
        advantages(area(count * plan.steps, 1)),
        scaled(area(chunk_rows, 1)),
        heads(area(chunk_rows, layout.spec.head_size)),
        values(area(chunk_rows, 1)),
        d_heads(heads.size()),
        d_values(values.size()),
        chunk(layout.parameter_count),
        loss(layout.spec, chunk_rows),
        network(make_network(setting.backpropagation, layout, chunk_rows)) {}

  int first;
  int count;
  int chunk_rows;
  int rows = 0;  // that were taken, of count * steps
  AlignedBuffer<float> observations;
  AlignedBuffer<float> actions;
  AlignedBuffer<float> returns;
  AlignedBuffer<float> advantages;
  AlignedBuffer<float> scaled;  // one chunk's advantages
  AlignedBuffer<float> heads;
  AlignedBuffer<float> values;
  AlignedBuffer<float> d_heads;
  AlignedBuffer<float> d_values;
  AlignedBuffer<float> chunk;  // one chunk's gradient
  DividedLoss<ActorCriticTerms> loss;
  std::unique_ptr<DifferentiableNetwork> network;
  ActorCriticTerms terms;
};

ReinforceLearner::ReinforceLearner(const NetworkLayout& layout, const ReinforceSetting& setting,
                                   const LearnerPlan& plan, LearnerStorage storage)
    : layout_(layout),
      setting_(setting),
      plan_(plan),
      storage_(std::move(storage)),
      optimiser_(layout.parameter_count, setting.optimiser, plan.total_rounds),
      statistics_(setting.normalise_advantages ? 3 : 0) {
  // Without a baseline the value head has no gradient and stays as it is.
  if (!setting_.baseline) setting_.loss.value_coefficient = 0.0F;
  for (int s = 0; s < plan.shards.count; ++s) {
    shards_.push_back(std::make_unique<Shard>(layout_, setting_, plan_, plan.shards.first + s));
  }
}

ReinforceLearner::~ReinforceLearner() = default;

void ReinforceLearner::ingest(const SegmentView& segment) {
  std::fill(statistics_.begin(), statistics_.end(), 0.0);
  for (const auto& shard : shards_) {
    shard->rows = 0;
    for (int i = 0; i < shard->count; ++i) {
      take_trajectory(segment.trajectory(shard->first + i - segment.first()), *shard);
    }
    if (setting_.normalise_advantages) add_statistics(*shard);
  }
}

void ReinforceLearner::take_trajectory(const TrajectoryView& trajectory, Shard& shard) const {
  const int steps = present_steps(trajectory.ends, plan_.steps);
  const int at = shard.rows;
  std::copy_n(trajectory.observations, area(steps, layout_.spec.sample_size()),
              shard.observations.data() + area(at, layout_.spec.sample_size()));
  std::copy_n(trajectory.actions, area(steps, layout_.spec.action_size()),
              shard.actions.data() + area(at, layout_.spec.action_size()));
  const auto returns = shard.returns.span().subspan(static_cast<std::size_t>(at), static_cast<std::size_t>(steps));
  discounted_returns(trajectory, steps, setting_.gamma, setting_.returns, returns);
  for (int t = 0; t < steps; ++t) {
    const float baseline = setting_.baseline ? trajectory.values[t] : 0.0F;
    shard.advantages[static_cast<std::size_t>(at + t)] = returns[static_cast<std::size_t>(t)] - baseline;
  }
  shard.rows += steps;
}

void ReinforceLearner::add_statistics(const Shard& shard) {
  double sum = 0.0;
  double square_sum = 0.0;
  for (std::size_t r = 0; r < static_cast<std::size_t>(shard.rows); ++r) {
    const auto advantage = static_cast<double>(shard.advantages[r]);
    sum += advantage;
    square_sum += advantage * advantage;
  }
  statistics_[0] += shard.rows;
  statistics_[1] += sum;
  statistics_[2] += square_sum;
}

std::span<const float> ReinforceLearner::scaled_advantages(Shard& shard, int begin, int rows) const {
  const std::span<const float> advantages =
      shard.advantages.span().subspan(static_cast<std::size_t>(begin), static_cast<std::size_t>(rows));
  // One row has no spread to divide by.
  if (!setting_.normalise_advantages || statistics_[0] <= 1.0) return advantages;
  const double count = statistics_[0];
  const double mean = statistics_[1] / count;
  // Unbiased, like torch.std.
  const double variance = std::max(0.0, statistics_[2] / count - mean * mean) * count / (count - 1.0);
  const double scale = 1.0 / (std::sqrt(variance) + 1e-8);
  for (std::size_t r = 0; r < advantages.size(); ++r) {
    shard.scaled[r] = static_cast<float>((static_cast<double>(advantages[r]) - mean) * scale);
  }
  return shard.scaled.span();
}

void ReinforceLearner::compute_gradient(int /*update*/, int shard_index) {
  Shard& shard = *shards_[static_cast<std::size_t>(shard_index)];
  const std::span<float> gradient = storage_.gradients[static_cast<std::size_t>(shard_index)];
  std::fill(gradient.begin(), gradient.end(), 0.0F);
  shard.terms = {};
  for (int begin = 0; begin < shard.rows; begin += shard.chunk_rows) {
    chunk_gradient(shard, begin, std::min(shard.chunk_rows, shard.rows - begin), shard.chunk.span());
    for (std::size_t p = 0; p < gradient.size(); ++p) gradient[p] += shard.chunk[p];
  }
}

void ReinforceLearner::chunk_gradient(Shard& shard, int begin, int rows, std::span<float> gradient) const {
  const float* parameters = storage_.parameters.data();
  shard.network->forward(parameters, shard.observations.data() + area(begin, layout_.spec.sample_size()), rows,
                         shard.heads.data(), shard.values.data());
  const std::span<float> d_log_std = gradient.subspan(layout_.log_std_offset, layout_.log_std_count);
  std::fill(d_log_std.begin(), d_log_std.end(), 0.0F);
  const ActorCriticRows batch{rows,
                              static_cast<double>(setting_.episodes),
                              shard.heads.data(),
                              shard.values.data(),
                              shard.actions.data() + area(begin, layout_.spec.action_size()),
                              scaled_advantages(shard, begin, rows).data(),
                              shard.returns.data() + begin};
  shard.terms += actor_critic_loss(layout_.spec, setting_.loss, batch, parameters + layout_.log_std_offset,
                                   shard.d_heads.data(), shard.d_values.data(), d_log_std.data(), shard.loss);
  shard.network->backward(parameters, shard.d_heads.data(), shard.d_values.data(), gradient);
}

void ReinforceLearner::apply_gradient(ParameterRange range, std::span<const float> gradient,
                                      double gradient_square_sum) {
  optimiser_.step(range, storage_.parameters, gradient, gradient_square_sum);
}

Diagnostics ReinforceLearner::diagnostics() const {
  ActorCriticTerms sum;
  double rows = 0.0;
  ExplainedVariance explained;
  for (const auto& shard : shards_) {
    sum += shard->terms;
    rows += shard->rows;
    for (std::size_t r = 0; setting_.baseline && r < static_cast<std::size_t>(shard->rows); ++r) {
      explained.add(shard->returns[r], shard->returns[r] - shard->advantages[r]);
    }
  }
  Diagnostics means = sum.means(rows / setting_.episodes, explained.value());
  if (!setting_.baseline) means.value_loss.reset();
  return means;
}

}  // namespace prl
