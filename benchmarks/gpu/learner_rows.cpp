
#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "algorithms/tensor/staged_learner.hpp"
#include "benchmarks/gpu/rows.hpp"
#include "benchmarks/gpu/solving_time.hpp"
#include "parallel/schedule/own_updates.hpp"

namespace prl::gpu {
namespace {

constexpr LearnerPlan kPlan{.shards = {}, .environments = 4, .steps = 32, .seed = kSeed, .cut_rows = 1};

NetworkLayout network_for(const RuleSetting& rule, Device device) {
  const Descriptor descriptor = descriptor_of(rule);
  NetworkSpec spec{.observation_size = 5, .head_size = 2, .hidden = {64, 64}, .shared_trunk = false};
  spec.action_low = {-1.0F, -1.0F};
  spec.action_high = {1.0F, 1.0F};
  spec.agents = descriptor.capabilities.multi_agent ? 3 : 0;
  spec.device = device;
  if (std::holds_alternative<DqnSetting>(rule)) spec.action_kind = ActionKind::kDiscrete;
  if (descriptor.fit_network != nullptr) descriptor.fit_network(rule, spec);
  return NetworkLayout(spec);
}

// No episode ends, and no agent leaves.
void fill_randomly(const NetworkLayout& layout, const SegmentView& segment) {
  Rng rng(kSeed, RandomPurpose::kAction, 0, 0);
  const auto keep_agents = [&layout](float* worlds, int count) {
    for (int row = 0; row < count * layout.spec.agents; ++row) {
      *layout.fields.end.of(worlds, row) = 0.0F;
      *layout.fields.active.of(worlds, row) = 1.0F;
    }
  };
  for (int environment = 0; environment < segment.count(); ++environment) {
    const TrajectoryView trajectory = segment.trajectory(environment);
    std::generate_n(trajectory.observations, segment.layout().floats(), [&rng] { return rng.uniform(-1.0F, 1.0F); });
    // The first policy gives these actions about this log-probability, so that PPO clips few of them.
    std::fill_n(trajectory.log_probs, kPlan.steps * segment.layout().agents, -2.2F);
    if (layout.spec.action_kind == ActionKind::kDiscrete) {
      for (int step = 0; step < kPlan.steps; ++step) trajectory.actions[step] = static_cast<float>(step % 2);
    }
    keep_agents(trajectory.observations, kPlan.steps);
    keep_agents(trajectory.cut_observations, kPlan.cut_rows);
  }
}

// Returns what one round adds to the parameters.
std::vector<float> change_of_round(const RuleSetting& rule, Device device) {
  const NetworkLayout layout = network_for(rule, device);
  const SegmentLayout of_round{.steps = kPlan.steps,
                               .observation_size = layout.spec.step_observation_size(),
                               .action_size = layout.spec.step_action_size(),
                               .cut_rows = kPlan.cut_rows,
                               .agents = std::max(1, layout.spec.agents)};
  AlignedBuffer<std::byte> blocks(of_round.block_bytes() * area(kPlan.environments, 1));
  const SegmentView segment(of_round, blocks.data(), 0, kPlan.environments);
  fill_randomly(layout, segment);

  AlignedBuffer<float> parameters(layout.parameter_count);
  AlignedBuffer<float> gradient(layout.parameter_count);
  initialise_parameters(layout, kSeed, parameters.span());
  std::vector<float> change(parameters.span().begin(), parameters.span().end());
  const bool on_tensors = device != Device::kCpu && why_not_staged(rule, layout.spec).empty();
  const auto make = on_tensors ? make_staged_learner : make_learner;
  const auto learner = make(rule, layout, kPlan, {parameters.span(), {gradient.span()}});
  learner->ingest(segment);
  take_own_updates(*learner);
  std::ranges::transform(parameters.span(), change, change.begin(), std::minus<>());
  return change;
}

}  // namespace

void check_learners(const Place& place, Report& report) {
  for (const std::string algorithm : {"reinforce", "sac", "trpo", "ippo", "mappo", "dqn", "ppo", "a2c", "vtrace"}) {
    RuleSetting rule = default_setting(algorithm);
    if (auto* const dqn = std::get_if<DqnSetting>(&rule)) {
      *dqn = {.loss = {}, .learning_starts = 0, .train_every = 8, .target_interval = 4, .adam = {}, .tau = 0.5F};
    }
    const std::vector<float> seen = change_of_round(rule, place.host ? Device::kEmulated : Device::kCuda);
    const double apart = relative_distance(seen, change_of_round(rule, Device::kCpu));
    report.check(algorithm + "_learner_64x64", apart < 1e-2, apart);
  }
}

}  // namespace prl::gpu
