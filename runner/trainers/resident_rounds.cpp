#include "runner/trainers/resident_rounds.hpp"

#include "core/accounting/time_account.hpp"
#include "device/platform/cuda_device.hpp"
#include "runner/trainers/central_rounds.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {

std::string why_not_resident(const RunConfiguration& c) {
  if (const std::string_view reason = why_not_on_tensors(c.rule); !reason.empty()) return std::string(reason);
  const ModeDescriptor mode = mode_of(c);
  if (mode.asynchronous || mode.lag > 0 || !c.publish_weights) {
    return "the next round's rollouts would overwrite those that the learner reads: omit --schedule, --lag and "
           "--publish-weights";
  }
  if (c.shards > 1 || c.learner_threads > 1) {
    return "one learner takes whole minibatches: omit --shards and --learner-threads";
  }
  if (!c.checkpoint.learner_from.empty())
    return "this learner cannot take over another run's state: omit --learner-from";
  if (!c.checkpoint.file.empty() || !c.checkpoint.resume.empty()) {
    return "this learner cannot save its optimiser's state, which stays on the device: omit --checkpoint and --resume";
  }
  if (c.network.normalise_observations || c.network.normalise_rewards) {
    return "this learner does not normalise: give --normalise-observations false --normalise-rewards false";
  }
  return "";
}

bool learns_in_place(const RunConfiguration& c) {
  if (c.gpu_learner == GpuLearner::kProcessor || c.gpu_learner == GpuLearner::kKernels) return false;
  if (c.gpu_learner == GpuLearner::kAuto) return mode_of(c).needs_gpu && why_not_resident(c).empty() && torch_has_gpu();
  if (mode_of(c).needs_gpu && !torch_has_gpu()) {
    throw DeviceError(
        "--gpu-learner in-place: the LibTorch of this build is for CPUs only, or sees no GPU; build with one for CUDA "
        "(requirements-torch.txt), or give --gpu-learner processor");
  }
  return true;
}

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
  if (rollouts_->on_device()) {
    ledger_.add_message(Purpose::kWeights, parameters_.size() * sizeof(float));
    if (learner_->bytes_sent() > 0) ledger_.add_message(Purpose::kControl, learner_->bytes_sent());
  }
  count_device_round(episodes, static_cast<long>(rollouts_->resident_segment().rows()), outcome);
  return true;
}

}  // namespace prl
