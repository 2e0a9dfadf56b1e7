#include <cmath>
#include <stdexcept>
#include <string>

#include "algorithms/descriptor.hpp"
#include "algorithms/sac/device_sac.hpp"
#include "algorithms/sac/sac.hpp"

namespace prl {
namespace {

std::unique_ptr<Learner> construct(const RuleSetting& setting, const NetworkLayout& layout, const LearnerPlan& plan,
                                   LearnerStorage storage) {
  const auto& sac = std::get<SacSetting>(setting);
  if (layout.spec.device != Device::kCpu) return make_autograd_sac(layout, sac, plan, std::move(storage));
  return std::make_unique<SacLearner>(layout, sac, plan, std::move(storage));
}

void check_replay(const RuleSetting& setting, const RoundShape& round) {
  const auto& sac = std::get<SacSetting>(setting);
  for (const auto& [option, count] : {std::pair{"--steps-per-round", round.steps},
                                      {"--batch", sac.batch},
                                      {"--replay-capacity", sac.replay_capacity}}) {
    if (count >= round.shards) continue;
    throw std::invalid_argument(std::to_string(round.shards) + " shards cannot share " + std::to_string(count) +
                                " transitions: give a larger " + option + ", or --shards 1");
  }
  if (static_cast<double>(sac.updates_per_step) * round.steps > 1e9) {
    throw std::invalid_argument("a round would have too many updates: give a smaller --updates-per-step");
  }
}

void divide(RuleSetting& setting, int workers) {
  int& starts = std::get<SacSetting>(setting).learning_starts;
  starts = starts / workers + (starts % workers > 0 ? 1 : 0);
}

void fit_network(const RuleSetting& /*setting*/, NetworkSpec& network) {
  for (std::size_t j = 0; j < network.action_low.size(); ++j) {
    const float range = network.action_high[j] - network.action_low[j];
    if (std::isfinite(range) && range > 0.0F) continue;
    throw std::invalid_argument("sac scales actions to their bounds, and action " + std::to_string(j) +
                                (range > 0.0F ? " is unbounded" : " has no range") +
                                ": give its Box finite bounds with low < high");
  }
  network.squashed = true;
  network.q_critics = 2;
  network.temperature = true;
  network.shared_trunk = false;
}

}  // namespace

std::vector<SettingField> fields_of(SacSetting& setting) {
  SacSetting& s = setting;
  return {number_field("learning_rate", s.learning_rate, 0.0, 10.0, "learning rate"),
          truth_field("anneal_learning_rate", s.anneal_learning_rate, "decay the learning rate linearly to 0"),
          number_field("gamma", s.gamma, 0.0, 1.0, "discount"),
          number_field("tau", s.tau, 0.0, 1.0, "Polyak coefficient of the target critics"),
          count_field("batch", s.batch, "transitions per update, all shards together"),
          count_field("replay_capacity", s.replay_capacity, "replay buffer size in transitions, of all shards"),
          count_field("learning_starts", s.learning_starts, "environment steps before the first update", 0),
          number_field("updates_per_step", s.updates_per_step, 1e-6, 1e3, "ratio of updates to environment steps"),
          number_field("temperature", s.temperature, 1e-8, 1e6, "weight of the entropy, at the start"),
          truth_field("learn_temperature", s.learn_temperature, "adapt the temperature to the target entropy"),
          number_field("target_entropy", s.target_entropy, -1e3, 1e3, "target entropy per action dimension")};
}

Descriptor describe(const SacSetting& setting) {
  constexpr const char* kContinuous = "it differentiates its critics by continuous actions";
  return {
      .name = "sac",
      .make_learner = construct,
      .check_round = check_replay,
      .divide = divide,
      .fit_network = fit_network,
      .needs = {.cut_observations = true},
      .exploration = {.random_steps = setting.learning_starts},
      .capabilities = {.why_not_discrete = kContinuous,
                       .why_not_multi_discrete = kContinuous,
                       .why_not_shared_parameters = "every worker would have a replay and target critics of its own",
                       .why_not_partial_rounds = "its updates follow a fixed number of steps",
                       .why_not_gpu_rollouts = "the kernel has no squashed policy",
                       .why_not_on_tensors = "",
                       .why_not_sde = "",
                       .takes_single_rollouts = true,
                       .splits_networks = true}};
}

}  // namespace prl
