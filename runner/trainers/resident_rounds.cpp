#include "runner/trainers/resident_rounds.hpp"

#include "core/accounting/time_account.hpp"
#include "runner/trainers/central_rounds.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {

bool learns_in_place(const RunConfiguration& c) { return learner_of_gpu_rollouts(c).name == "in-place"; }

void count_device_round(const EndedEpisodes& episodes, long steps, RoundOutcome& outcome) {
  outcome.lags.push_back(0);
  outcome.worker_collect_seconds.push_back(outcome.seconds.collect);
  outcome.environment_steps = steps;
  outcome.worker_steps.push_back(outcome.environment_steps);
  outcome.training_return_sum = episodes.return_sum;
  outcome.training_episodes = episodes.count;
  outcome.steps_to_solved = episodes.steps_to_solved;
}

ResidentRounds::ResidentRounds(const RunConfiguration& c, const NetworkLayout& layout,
                               std::unique_ptr<PolicyRolloutRun> rollouts)
    : rollouts_(std::move(rollouts)),
      learner_(make_tensor_learner(c.rule, layout, learner_plan(c, {1, 0, 1}), *rollouts_)),
      parameters_(layout.parameter_count) {
  start_parameters(c, layout, parameters_.span());
  learner_->start(parameters_.span());
}

EndedEpisodes ResidentRounds::take_episodes() {
  const double begin = monotonic_seconds();
  EndedEpisodes episodes = rollouts_->ended_episodes();
  if (rollouts_->on_device()) {
    const auto environments = static_cast<std::size_t>(rollouts_->resident_segment().environments);
    ledger_.add_message(Purpose::kControl, environments * EndedEpisodes::kBytesOfEnvironment);
    ledger_.add_transfer(Purpose::kControl, monotonic_seconds() - begin);
  }
  return episodes;
}

bool ResidentRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  if (stop.load(std::memory_order_relaxed)) return false;
  const double begin = monotonic_seconds();
  take_role(ThreadRole::kActor);
  const PartScope collecting(TimePart::kEnvironments);
  outcome.kernel_seconds = rollouts_->collect_resident();
  switch_to(TimePart::kTransfer);
  const EndedEpisodes episodes = take_episodes();
  const double collected = monotonic_seconds();
  switch_to(TimePart::kGradients);
  learner_->learn();
  // Waits for the device.
  learner_->copy_parameters(parameters_.span());
  switch_to(TimePart::kOther);
  outcome.seconds = {collected - begin, monotonic_seconds() - collected, 0.0};
  count_device_round(episodes, static_cast<long>(rollouts_->resident_segment().rows()), outcome);
  return true;
}

}  // namespace prl
