#include "algorithms/ppo/ppo.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>

#include "algorithms/networks/divided_loss.hpp"
#include "algorithms/networks/policy_deviations.hpp"
#include "algorithms/networks/sequences.hpp"
#include "algorithms/optimisers/gradient_step.hpp"
#include "algorithms/ppo/lag_correction.hpp"
#include "algorithms/returns/explained_variance.hpp"
#include "core/process/parallel_pieces.hpp"

namespace prl {
namespace {

MinibatchPlan minibatches_of(const NetworkSpec& spec, const PpoSetting& setting, const LearnerPlan& plan) {
  const int samples = plan.environments * plan.steps;
  if (!spec.recurrent) return {samples, setting.minibatch, setting.epochs, plan.shards.total};
  const int minibatches =
      std::clamp(samples / setting.minibatch, 1, std::max(1, plan.environments / plan.shards.total));
  return {plan.environments, (plan.environments - 1) / minibatches + 1, setting.epochs, plan.shards.total};
}

// Narrow rows are copied without a call: in so short a loop many cache misses overlap.
template <int Narrow = 8>
void gather(const float* from, int width, std::span<const int> rows, float* to) {
  if (width == Narrow) {
    constexpr std::size_t kAhead = 32;
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (i + kAhead < rows.size()) __builtin_prefetch(from + area(rows[i + kAhead], Narrow));
      std::memcpy(to + i * Narrow, from + area(rows[i], Narrow), Narrow * sizeof(float));
    }
  } else if constexpr (Narrow > 1) {
    gather<Narrow - 1>(from, width, rows, to);
  } else {
    for (const int row : rows) to = std::copy_n(from + area(row, width), width, to);
  }
}

}  // namespace

// A minibatch as one part of the network needs it. Parts are computed at the same time, so they share nothing that is
// written.
struct alignas(kCacheLineBytes) PpoLearner::Part {
  Part(const NetworkSpec& spec, int units, int unit)
      : batch(spec, units * unit), sequences(spec, units, unit), loss(spec, units * unit) {
    if (spec.recurrent) rows.reserve(area(units, unit));
  }

  SampleColumns batch;
  Sequences sequences;
  std::vector<int> rows;  // of those
  DividedLoss<PpoLossTerms> loss;
  PpoLossTerms terms;
  double minibatches = 0.0;  // that the terms are of; a shard has a share of each
};

struct PpoLearner::Shard {
  Shard(const NetworkLayout& layout, const PpoSetting& setting, const MinibatchPlan& plan, int steps, int unit,
        int shard_index)
      : index(shard_index),
        sampler(layout.spec, steps, setting.gamma, setting.gae_lambda),
        samples(layout.spec, plan.sample_count(shard_index) * unit),
        sequences(layout.spec, plan.sample_count(shard_index), unit),
        order(static_cast<std::size_t>(plan.sample_count(shard_index)) * static_cast<std::size_t>(setting.epochs)),
        heads(area(plan.most_rows() * unit, layout.spec.head_size)),
        values(area(plan.most_rows(), unit)),
        d_heads(heads.size()),
        d_values(values.size()),
        deviations(layout, plan.most_rows() * unit),
        network(make_network(setting.backpropagation, layout, plan.most_rows() * unit)) {
    for (int part = 0; part < network->parts(); ++part) {
      parts.push_back(std::make_unique<Part>(layout.spec, plan.most_rows(), unit));
      if (layout.spec.recurrent) network->set_sequences(part, parts.back()->sequences);
    }
  }

  int index;  // of all shards, not only the local ones
  int rows = 0;
  AdvantageSampler sampler;
  std::unique_ptr<LagCorrector> corrector;  // null if there is nothing to correct
  SampleColumns samples;
  Sequences sequences;
  std::vector<int> order;
  std::vector<double> statistics;  // this shard's terms of the learner's
  AlignedBuffer<float> heads;
  AlignedBuffer<float> values;
  AlignedBuffer<float> d_heads;
  AlignedBuffer<float> d_values;
  PolicyDeviations deviations;
  std::unique_ptr<DifferentiableNetwork> network;
  std::vector<std::unique_ptr<Part>> parts;
};

PpoLearner::PpoLearner(const NetworkLayout& layout, const PpoSetting& setting, const LearnerPlan& plan,
                       LearnerStorage storage)
    : layout_(layout),
      setting_(setting),
      seed_(plan.seed),
      total_rounds_(std::max(1L, plan.total_rounds)),
      storage_(std::move(storage)),
      unit_(layout.spec.recurrent ? plan.steps : 1),
      plan_(minibatches_of(layout.spec, setting, plan)),
      adam_(layout.parameter_count, setting.adam, storage_.shared),
      rounds_(storage_.shared),
      absent_steps_(plan.absent_steps),
      advantage_sums_(setting.normalise_advantages ? 2 * static_cast<std::size_t>(plan_.updates()) : 0),
      statistics_(advantage_sums_ + (absent_steps_ ? static_cast<std::size_t>(plan_.updates()) : 0)) {
  for (int s = 0; s < plan.shards.count; ++s) {
    shards_.push_back(std::make_unique<Shard>(layout_, setting_, plan_, plan.steps, unit_, plan.shards.first + s));
    shards_.back()->statistics.resize(statistics_.size());
    // On a GPU or in a module, values that are computed again would round differently even without a lag.
    if (setting.lag_correction == LagCorrection::kNone || plan.on_policy) continue;
    const int samples = plan_.sample_count(plan.shards.first + s) * unit_;
    shards_.back()->corrector = std::make_unique<LagCorrector>(layout_, setting_, plan.steps, samples);
  }
}

PpoLearner::~PpoLearner() = default;

void PpoLearner::ingest(const SegmentView& segment) {
  parallel_for(static_cast<int>(shards_.size()),
               [&](int shard) { ingest_shard(segment, *shards_[static_cast<std::size_t>(shard)]); });
  std::fill(statistics_.begin(), statistics_.end(), 0.0);
  for (const auto& shard : shards_) {
    std::ranges::transform(statistics_, shard->statistics, statistics_.begin(), std::plus<>());
  }
}

void PpoLearner::ingest_shard(const SegmentView& segment, Shard& shard) const {
  const int first = plan_.first_sample(shard.index);
  const int end = plan_.first_sample(shard.index + 1);
  shard.rows = shard.sampler.take(segment, first * unit_, end * unit_, shard.samples);
  if (shard.corrector != nullptr) {
    shard.corrector->correct(storage_.parameters.data(), segment, first * unit_, end * unit_, shard.samples);
  }
  shard.sequences.clear();
  for (int environment = first; layout_.spec.recurrent && environment < end; ++environment) {
    const TrajectoryView trajectory = segment.trajectory(environment - segment.first());
    shard.sequences.add(trajectory, present_steps(trajectory.ends, unit_));
  }
  for (const auto& part : shard.parts) {
    part->terms = {};
    part->minibatches = 0.0;
  }
  const int count = layout_.spec.recurrent ? end - first : shard.rows;
  shard.order.resize(static_cast<std::size_t>(count) * static_cast<std::size_t>(setting_.epochs));
  // Threads that share a single shard divide its epochs.
  parallel_for(setting_.epochs, [&](int epoch) {
    plan_.shuffle_epoch(seed_, static_cast<std::uint64_t>(round_), shard.index, epoch, shard.order);
    if (statistics_.empty()) return;
    for (int minibatch = 0; minibatch < plan_.minibatches(); ++minibatch) {
      take_statistics(shard, epoch * plan_.minibatches() + minibatch);
    }
  });
}

std::span<const int> PpoLearner::rows_of(const Shard& shard, int update, Part& part) const {
  const std::span<const int> drawn = plan_.part(shard.order, update, shard.index);
  if (!layout_.spec.recurrent) return drawn;
  part.sequences.clear();
  part.rows.clear();
  for (const int sequence : drawn) {
    part.sequences.add(shard.sequences, sequence);
    for (int t = 0; t < shard.sequences.length(sequence); ++t) part.rows.push_back(shard.sequences.begin(sequence) + t);
  }
  return part.rows;
}

void PpoLearner::take_statistics(Shard& shard, int update) const {
  double sum = 0.0;
  double square_sum = 0.0;
  int rows = 0;
  const auto add_row = [&](int row) {
    const auto advantage = static_cast<double>(shard.samples.advantages[static_cast<std::size_t>(row)]);
    sum += advantage;
    square_sum += advantage * advantage;
    ++rows;
  };
  const std::span<const int> drawn = plan_.part(shard.order, update, shard.index);
  if (layout_.spec.recurrent) {
    for (const int sequence : drawn) {
      for (int t = 0; t < shard.sequences.length(sequence); ++t) add_row(shard.sequences.begin(sequence) + t);
    }
  } else {
    for (const int row : drawn) add_row(row);
  }
  const auto place = static_cast<std::size_t>(update);
  if (absent_steps_) shard.statistics[advantage_sums_ + place] = rows;
  if (!setting_.normalise_advantages) return;
  shard.statistics[2 * place] = sum;
  shard.statistics[2 * place + 1] = square_sum;
}

void PpoLearner::gather_rows(const Shard& shard, std::span<const int> rows, int part, Part& to) const {
  const SampleColumns& from = shard.samples;
  SampleColumns& batch = to.batch;
  const NetworkSpec& spec = layout_.spec;
  parallel_spans(static_cast<int>(rows.size()), gather_cost(area(spec.sample_size(), 1)), [&](IndexSpan own) {
    const std::span<const int> own_rows = rows.subspan(area(own.first, 1), area(own.count, 1));
    const auto gather_column = [&](AlignedBuffer<float> SampleColumns::*column, int width) {
      gather((from.*column).data(), width, own_rows, (batch.*column).data() + area(own.first, width));
    };
    gather_column(&SampleColumns::observations, spec.sample_size());
    if (has_policy(part)) {
      gather_column(&SampleColumns::actions, spec.action_size());
      gather_column(&SampleColumns::log_probs, 1);
      gather_column(&SampleColumns::advantages, 1);
    }
    if (has_value(part)) {
      if (setting_.loss.clip_value || setting_.loss.clip_range_vf > 0.0F) gather_column(&SampleColumns::values, 1);
      gather_column(&SampleColumns::returns, 1);
    }
  });
}

void PpoLearner::normalise(Part& part, int update, int rows) const {
  const double count = total_rows(update);
  // One row has no spread to divide by.
  if (!setting_.normalise_advantages || count <= 1.0) return;
  const double mean = statistics_[2 * static_cast<std::size_t>(update)] / count;
  const double square_mean = statistics_[2 * static_cast<std::size_t>(update) + 1] / count;
  // Unbiased, like torch.std.
  const double variance = std::max(0.0, square_mean - mean * mean) * count / (count - 1.0);
  const double scale = 1.0 / (std::sqrt(variance) + 1e-8);
  for (std::size_t i = 0; i < static_cast<std::size_t>(rows); ++i) {
    part.batch.advantages[i] = static_cast<float>((static_cast<double>(part.batch.advantages[i]) - mean) * scale);
  }
}

int PpoLearner::total_rows(int update) const {
  if (!absent_steps_) return plan_.total_rows(update) * unit_;
  // Where most agents have left, a minibatch may be empty.
  return std::max(1, static_cast<int>(statistics_[advantage_sums_ + static_cast<std::size_t>(update)]));
}

int PpoLearner::gradient_parts() const { return shards_.front()->network->parts(); }

int PpoLearner::part_of_parameter(std::size_t parameter) const {
  return gradient_parts() == 1 ? 0 : layout_.network_of(parameter);
}

void PpoLearner::compute_gradient(int update, int shard) {
  for (int part = 0; part < gradient_parts(); ++part) compute_gradient_part(update, shard, part);
}

void PpoLearner::compute_gradient_part(int update, int local_shard, int part_index) {
  Shard& shard = *shards_[static_cast<std::size_t>(local_shard)];
  Part& part = *shard.parts[static_cast<std::size_t>(part_index)];
  const std::span<float> gradient = gradient_of_part(local_shard, part_index);
  const float* parameters = part_storage_.of(part_index, storage_).parameters.data();
  const auto rows = rows_of(shard, update, part);
  const int row_count = static_cast<int>(rows.size());
  gather_rows(shard, rows, part_index, part);
  const int joined_rows = total_rows(update);
  part.minibatches += static_cast<double>(row_count) / joined_rows;
  if (has_policy(part_index)) normalise(part, update, row_count);
  if (has_policy(part_index) && shard.corrector != nullptr) shard.corrector->weigh(rows, part.batch.advantages.data());
  const NetworkSpec& spec = layout_.spec;
  DifferentiableNetwork& network = *shard.network;
  float* const d_log_stds = has_policy(part_index) ? shard.deviations.cleared_derivatives() : nullptr;
  // The gradient of gSDE's deviations needs the features of all rows at once.
  const int block_rows = network.block_rows() > 0 && !spec.sde ? network.block_rows() : std::max(1, row_count);
  const PpoLossSetting loss = loss_setting();
  PpoLossTerms terms;
  // An empty minibatch takes one pass too, which writes a gradient of zeros.
  for (int first = 0; first == 0 || first < row_count; first += block_rows) {
    const int count = std::min(block_rows, row_count - first);
    const auto loss_rows = [&](IndexSpan own, float* log_std_terms) {
      const int row = first + own.first;
      return PpoRows{own.count,
                     joined_rows,
                     shard.heads.data() + area(own.first, spec.head_size),
                     shard.values.data() + own.first,
                     part.batch.actions.data() + area(row, spec.action_size()),
                     part.batch.log_probs.data() + row,
                     part.batch.values.data() + row,
                     part.batch.advantages.data() + row,
                     part.batch.returns.data() + row,
                     log_std_terms};
    };
    const float* observations = part.batch.observations.data() + area(first, spec.sample_size());
    network.forward_part(part_index, parameters, observations, count, shard.heads.data(), shard.values.data());
    const float* const log_stds =
        has_policy(part_index) ? shard.deviations.forward(parameters, network.features(), count) : nullptr;
    const auto add_losses = [&](IndexSpan own, float* log_std_terms) {
      const PpoRows rows_of_loss = loss_rows(own, log_std_terms);
      PpoLossTerms sum;
      if (has_policy(part_index)) {
        const std::size_t deviations = area(own.first, spec.log_std_stride());
        float* const d_heads = shard.d_heads.data() + area(own.first, spec.head_size);
        sum += ppo_policy_loss(spec, loss, rows_of_loss, log_stds + deviations, d_heads, d_log_stds + deviations);
      }
      if (has_value(part_index)) sum += ppo_value_loss(loss, rows_of_loss, shard.d_values.data() + own.first);
      return sum;
    };
    // The value's loss alone is too cheap to divide.
    terms += has_policy(part_index) ? part.loss.sum(count, d_log_stds, add_losses) : add_losses({0, count}, nullptr);
    if (first > 0) network.continue_gradient(part_index);
    network.backward_part(part_index, parameters, shard.d_heads.data(), shard.d_values.data(), gradient);
  }
  if (has_policy(part_index)) shard.deviations.backward(gradient);
  part.terms += terms;
}

void PpoLearner::apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) {
  const float scale = clipping_scale(gradient_square_sum, setting_.max_gradient_norm);
  const int part = part_of_parameter(range.begin);
  const std::span<float> parameters = part_storage_.of(part, storage_).parameters;
  part_storage_.of(part, adam_).step(range, parameters, gradient, scale, learning_rate());
}

void PpoLearner::finish_round() { round_ = rounds_.finish(); }

void PpoLearner::pass_to_round(long finished) { round_ = rounds_.pass_to(finished); }

float PpoLearner::learning_rate() const {
  if (!setting_.anneal_learning_rate) return setting_.learning_rate;
  return annealed_learning_rate(setting_.learning_rate, round_, total_rounds_);
}

PpoLossSetting PpoLearner::loss_setting() const {
  PpoLossSetting loss = setting_.loss;
  if (setting_.anneal_clip) loss.clip = annealed_learning_rate(loss.clip, round_, total_rounds_);
  return loss;
}

void PpoLearner::add_state(RunState& state) {
  rounds_.add_state(state);
  state.add_value("round", round_);
  adam_.add_state(state);
}

PpoLossTerms PpoLearner::loss_terms() const {
  PpoLossTerms sum;
  for (const auto& shard : shards_) {
    for (const auto& part : shard->parts) sum += part->terms;
  }
  return sum;
}

Diagnostics PpoLearner::diagnostics() const {
  double minibatches = 0.0;
  ExplainedVariance explained;
  for (const auto& shard : shards_) {
    minibatches += shard->parts.front()->minibatches;
    explained.add(shard->samples.returns.data(), shard->samples.values.data(), shard->rows);
  }
  if (minibatches == 0.0) return {};
  const PpoLossTerms sum = loss_terms();
  return {.policy_loss = sum.policy / minibatches,
          .value_loss = sum.value / minibatches,
          .entropy = sum.entropy / minibatches,
          .approximate_kl = sum.approximate_kl / minibatches,
          .clip_fraction = sum.clip_fraction / minibatches,
          .explained_variance = explained.value()};
}

}  // namespace prl
