// Collecting on a GPU: one launch a round steps all environments with the policy inside (device/rollouts/policy_rollout.hpp), and
// the round either stays there for a learner on the GPU, or is copied to the CPU's. Random numbers and order of operations
// are those of the other modes, so with the CPU's learner a run ends in the serial run's bits.
//
// What is counted, for P parameters and a round of N environments and T steps, where the kernel is on the device:
//   weights        4 P                                                           a message to it
//   trajectories   N T (4 (observation size + action size + 4) + 1)              a message from it
//                  and 4 N T observation size more where cut observations are kept (V-trace),
//                  and the environments' states where checkpoints are made, which alone cross of a round that stays
//   control        16 N                                                          the episodes of a round that stays
// Their seconds are those of the copies; putting the rows into blocks, environment by environment, is part of neither.
#pragma once

#include <memory>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "parallel/collect/collection_plan.hpp"
#include "parallel/collect/collector.hpp"

namespace prl {

class GpuCollector final : public Collector {
 public:
  // `rollouts` has the plan's environments and steps. If the rounds stay, segment() has no steps. Throws
  // std::invalid_argument for a plan that cannot be.
  GpuCollector(const CollectionPlan& plan, std::unique_ptr<PolicyRolloutRun> rollouts, bool rounds_stay);

  // For rounds that stay, as ResidentRollouts::ended_episodes().
  EndedEpisodes ended_episodes(std::span<double> running);

  std::span<float> parameters() override { return parameters_.span(); }
  // `stop` is seen between rounds: a launch runs to its end. Throws DeviceError.
  bool collect(const std::atomic<bool>& stop) override;
  SegmentView segment() const override { return segment_; }
  void charge_step_cost(bool /*charge*/) override {}
  std::vector<WorkerSeconds> worker_seconds() const override { return {{collecting_seconds_}}; }
  std::vector<long> worker_steps() const override { return {static_cast<long>(rollouts_->resident_segment().rows())}; }
  double kernel_seconds() const override { return kernel_seconds_; }
  CommunicationLedger& ledger() override { return ledger_; }

 private:
  std::unique_ptr<PolicyRolloutRun> rollouts_;
  bool rounds_stay_;
  AlignedBuffer<float> parameters_;
  AlignedBuffer<std::byte> blocks_;
  SegmentView segment_;
  double collecting_seconds_ = 0.0;
  double kernel_seconds_ = 0.0;
  CommunicationLedger ledger_;
};

}  // namespace prl
