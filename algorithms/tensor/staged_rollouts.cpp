#include "algorithms/tensor/staged_rollouts.hpp"

#include <algorithm>
#include <cstring>

namespace prl {

StagedRollouts::Fields::Fields(const NetworkSpec& spec, const LearnerPlan& plan)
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

StagedRollouts::StagedRollouts(GpuQueue& queue, const NetworkLayout& layout, const LearnerPlan& plan)
    : fields_(layout.spec, plan),
      normaliser_(layout, std::max(plan.steps, plan.cut_rows)),
      words_(queue, CopyPurpose::kTrajectories, fields_.words, 1),
      on_host_(segment_in(words_.next(), layout.spec, plan)),
      on_device_(segment_in(words_.on_device().data_ptr<float>(), layout.spec, plan)) {
  if (plan.cut_rows == 0) return;
  cut_observations_ = torch::zeros({fields_.rows, layout.spec.observation_size}, queue.floats());
  on_device_.cut_observations = cut_observations_.data_ptr<float>();
}

void StagedRollouts::stage(const SegmentView& segment, const float* parameters) {
  words_.next();
  std::int64_t cuts = 0;
  for (int environment = 0; environment < on_host_.environments; ++environment) {
    const TrajectoryView trajectory = segment.trajectory(environment);
    place_steps(trajectory, environment, parameters);
    if (fields_.most_cuts > 0) cuts += place_cuts(trajectory, environment, parameters, cuts);
  }
  send(cuts);
}

TimeMajorSegment StagedRollouts::segment_in(float* first, const NetworkSpec& spec, const LearnerPlan& plan) const {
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

void StagedRollouts::place_steps(const TrajectoryView& trajectory, int environment, const float* parameters) {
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

int StagedRollouts::place_cuts(const TrajectoryView& trajectory, int environment, const float* parameters,
                               std::int64_t placed) {
  float* const words = on_host_.observations;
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

void StagedRollouts::send(std::int64_t cuts) {
  const std::int64_t used = fields_.cut_observations + cuts * on_host_.observation_size;
  const torch::Tensor sent = words_.send(used);
  if (cuts == 0) return;
  const torch::Tensor rows = sent.narrow(0, fields_.rows_of_cuts, cuts).view(torch::kInt32);
  const torch::Tensor observations = sent.slice(0, fields_.cut_observations, used).view({cuts, -1});
  cut_observations_.index_copy_(0, rows.to(torch::kInt64), observations);
}

}  // namespace prl
