// Trains from a GPU's rollouts, with the learner that runner/config/learner_choice.hpp names.
#include <memory>
#include <utility>

#include "device/learning/ppo_gradient_run.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/central_trainer.hpp"
#include "runner/trainers/factories.hpp"
#include "runner/trainers/gpu_collector.hpp"

namespace prl {
namespace {

std::unique_ptr<PolicyRolloutRun> make_rollouts(const TrainerInputs& inputs) {
  const RunConfiguration& c = inputs.configuration;
  const auto resumed = states_before(c);
  // The learner computes the values of a head with hidden layers, and so needs the observations at the cuts.
  const bool keeps_cuts = inputs.plan.layout.cut_rows > 0 || !c.network.value_hidden.empty();
  const PolicyRolloutSetting setting{.environment = c.environment,
                                     .seed = c.seed,
                                     .environments = c.environments,
                                     .steps = c.steps_per_environment(),
                                     .cut_observations = keeps_cuts,
                                     .solved_return = c.solved_return,
                                     .resumed = resumed.get(),
                                     .stagger_resets = c.stagger_resets};
  if (c.mode.needs_gpu) return policy_rollouts_on_device(setting, inputs.layout);
  return policy_rollouts_on_host(setting, inputs.layout);
}

std::unique_ptr<FusedPpoGradient> make_fused_gradient(const TrainerInputs& inputs) {
  const RunConfiguration& c = inputs.configuration;
  const PpoLossSetting& loss = std::get<PpoSetting>(c.rule).loss;
  if (c.mode.needs_gpu) return ppo_gradient_on_device(c.environment, inputs.layout, loss);
  return ppo_gradient_on_host(c.environment, inputs.layout, loss);
}

}  // namespace

void learn_from_gpu(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  const std::string_view learner = learner_of_gpu_rollouts(inputs.configuration).name;
  const bool rounds_stay = learner != "processor";
  std::unique_ptr<PolicyRolloutRun> rollouts = make_rollouts(inputs);
  ResidentRollouts* const resident = rollouts.get();
  auto collector = std::make_unique<GpuCollector>(inputs.plan, std::move(rollouts), rounds_stay);
  if (!rounds_stay) return train_centrally(inputs, std::move(collector), learner_main);

  const std::unique_ptr<FusedPpoGradient> gradient = learner == "kernels" ? make_fused_gradient(inputs) : nullptr;
  const auto ended_episodes = [&tally = *collector](std::span<double> running) {
    return tally.ended_episodes(running);
  };
  CentralTrainer trainer(inputs.configuration, inputs.layout, std::move(collector),
                         {{resident, gradient.get()}, ended_episodes});
  learner_main(trainer);
}

}  // namespace prl
