#include "algorithms/tensor/staged_rollouts.hpp"

#include <torch/torch.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/tensor_device.hpp"
#include "algorithms/tensor/tensor_returns.hpp"
#include "algorithms/tensor/tensor_rule.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

// Where the fields of a round begin in the words that are copied. The observations come first, and the cut observations
// last, so that their unused room stays behind.
struct StagedFields {
  StagedFields(const NetworkSpec& spec, const LearnerPlan& plan)
      : rows(std::int64_t{plan.environments} * plan.steps),
        most_cuts(std::int64_t{plan.environments} * plan.cut_rows),
        actions(rows * spec.observation_size),
        log_probs(actions + rows * spec.action_size()),
        values(log_probs + rows),
        rewards(values + rows),
        bootstrap(rewards + rows),
        ends(bootstrap + rows),
        rows_of_cuts(ends + (rows + 3) / 4),
        cut_observations(rows_of_cuts + most_cuts),
        words(cut_observations + most_cuts * spec.observation_size) {}

  std::int64_t rows;
  std::int64_t most_cuts;
  std::int64_t actions;
  std::int64_t log_probs;
  std::int64_t values;
  std::int64_t rewards;
  std::int64_t bootstrap;
  std::int64_t ends;
  std::int64_t rows_of_cuts;
  std::int64_t cut_observations;
  std::int64_t words;
};

class PinnedRollouts final : public StagedRollouts {
 public:
  PinnedRollouts(const NetworkLayout& layout, const LearnerPlan& plan)
      : device_(NetworkDevice(layout).device()),
        fields_(layout.spec, plan),
        normaliser_(layout, std::max(plan.steps, plan.cut_rows)),
        host_words_(
            torch::empty({fields_.words}, torch::dtype(torch::kFloat32).pinned_memory(device_.is_cuda())).zero_()),
        device_words_(torch::empty({fields_.words}, torch::dtype(torch::kFloat32).device(device_))),
        parameters_(torch::zeros({static_cast<std::int64_t>(layout.parameter_count)}, device_words_.options())),
        on_host_(segment_in(host_words_, layout.spec, plan)),
        resident_(segment_in(device_words_, layout.spec, plan)) {
    if (plan.cut_rows == 0) return;
    cut_observations_ = torch::zeros({fields_.rows, layout.spec.observation_size}, device_words_.options());
    resident_.cut_observations = cut_observations_.data_ptr<float>();
  }

  bool on_device() const override { return device_.is_cuda(); }
  float* resident_parameters() override { return parameters_.data_ptr<float>(); }
  const TimeMajorSegment& resident_segment() const override { return resident_; }

  void stage(const SegmentView& segment, const float* parameters) override {
    std::int64_t cuts = 0;
    for (int environment = 0; environment < on_host_.environments; ++environment) {
      const TrajectoryView trajectory = segment.trajectory(environment);
      place_steps(trajectory, environment, parameters);
      if (fields_.most_cuts > 0) cuts += place_cuts(trajectory, environment, parameters, cuts);
    }
    in_one_line([&] { copy_to_device(cuts); });
  }

  void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages,
                        float* targets) override {
    write(tensor_advantages(rewards_of(segment), gamma, lambda), advantages, targets);
  }

  void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios, const VtraceCoefficients& coefficients,
                    float* advantages, float* targets) override {
    write(tensor_vtrace(rewards_of(segment), by_step(log_ratios), coefficients), advantages, targets);
  }

 private:
  TimeMajorSegment segment_in(const torch::Tensor& words, const NetworkSpec& spec, const LearnerPlan& plan) const {
    auto* const first = words.data_ptr<float>();
    return {.steps = plan.steps,
            .environments = plan.environments,
            .observation_size = spec.observation_size,
            .action_size = spec.action_size(),
            .observations = first,
            .actions = first + fields_.actions,
            .log_probs = first + fields_.log_probs,
            .values = first + fields_.values,
            .rewards = first + fields_.rewards,
            .bootstrap = first + fields_.bootstrap,
            .ends = reinterpret_cast<std::uint8_t*>(first + fields_.ends)};
  }

  void place_steps(const TrajectoryView& trajectory, int environment, const float* parameters) {
    const std::size_t observation_size = area(on_host_.observation_size, 1);
    const std::size_t action_size = area(on_host_.action_size, 1);
    const float* const observations = normaliser_.apply(parameters, trajectory.observations, on_host_.steps);
    for (int t = 0; t < on_host_.steps; ++t) {
      const std::size_t row = on_host_.row(t, environment);
      const auto step = static_cast<std::size_t>(t);
      std::copy_n(observations + step * observation_size, observation_size,
                  on_host_.observations + row * observation_size);
      std::copy_n(trajectory.actions + step * action_size, action_size, on_host_.actions + row * action_size);
      on_host_.log_probs[row] = trajectory.log_probs[t];
      on_host_.values[row] = trajectory.values[t];
      on_host_.rewards[row] = trajectory.rewards[t];
      on_host_.bootstrap[row] = trajectory.bootstrap[t];
      on_host_.ends[row] = trajectory.ends[t];
    }
  }

  // Places the trajectory's cuts behind the `placed` ones, and returns their number.
  int place_cuts(const TrajectoryView& trajectory, int environment, const float* parameters, std::int64_t placed) {
    auto* const words = host_words_.data_ptr<float>();
    int cuts = 0;
    for (int t = 0; t < on_host_.steps; ++t) {
      if (!is_cut(trajectory.ends, on_host_.steps, t)) continue;
      const auto row = static_cast<std::int32_t>(on_host_.row(t, environment));
      std::memcpy(words + fields_.rows_of_cuts + placed + cuts, &row, sizeof row);
      ++cuts;
    }
    std::copy_n(normaliser_.apply(parameters, trajectory.cut_observations, cuts), area(cuts, on_host_.observation_size),
                words + fields_.cut_observations + placed * on_host_.observation_size);
    return cuts;
  }

  void copy_to_device(std::int64_t cuts) {
    const std::int64_t used = fields_.cut_observations + cuts * on_host_.observation_size;
    counted_copy(CopyPurpose::kTrajectories, host_words_.slice(0, 0, used), device_words_.slice(0, 0, used));
    if (cuts == 0) return;
    const torch::Tensor rows = device_words_.narrow(0, fields_.rows_of_cuts, cuts).view(torch::kInt32);
    const torch::Tensor observations = device_words_.slice(0, fields_.cut_observations, used).view({cuts, -1});
    cut_observations_.index_copy_(0, rows.to(torch::kInt64), observations);
  }

  torch::Tensor by_step(const float* column) const {
    return view_of(column, {resident_.steps, resident_.environments}, device_);
  }

  RewardTensors rewards_of(const TimeMajorSegment& segment) const {
    const torch::TensorOptions bytes = torch::dtype(torch::kUInt8).device(device_);
    return {by_step(segment.rewards), by_step(segment.values), by_step(segment.bootstrap),
            torch::from_blob(segment.ends, {segment.steps, segment.environments}, bytes)};
  }

  void write(const ReturnTensors& returns, float* advantages, float* targets) const {
    by_step(advantages).copy_(returns.advantages);
    by_step(targets).copy_(returns.targets);
  }

  torch::Device device_;
  StagedFields fields_;
  ObservationNormaliser normaliser_;
  torch::Tensor host_words_;
  torch::Tensor device_words_;
  torch::Tensor parameters_;
  torch::Tensor cut_observations_;  // [T N][observation_size], as the learners read them; undefined without cuts
  TimeMajorSegment on_host_;
  TimeMajorSegment resident_;
};

}  // namespace

std::unique_ptr<StagedRollouts> make_staged_rollouts(const NetworkLayout& layout, const LearnerPlan& plan) {
  use_this_thread_alone();
  return in_one_line([&] { return std::make_unique<PinnedRollouts>(layout, plan); });
}

}  // namespace prl
