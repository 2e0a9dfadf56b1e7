// Rounds on a GPU that never leave it: one launch collects, a learner on tensors that view the segment's memory
// (algorithms/tensor/) learns from it and writes the parameters that the next launch reads.
//
// What is counted, for P parameters and N environments, where the kernels are on the device:
//   weights   4 P                                a message from it: parameters are looked at after every round
//   control   12 N, and 4 a row and epoch of PPO  a message from it and one to it: returns of episodes, the order of rows
// LibTorch makes the copies of weights and of the order, and reports them to core/accounting/device_copies.hpp.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "algorithms/tensor/tensor_learner.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/round_runner.hpp"

namespace prl {

// Whether learner_of_gpu_rollouts() chooses such rounds.
bool learns_in_place(const RunConfiguration& configuration);

// Adds steps and episodes to an outcome that has its seconds.
void count_device_round(const EndedEpisodes& episodes, long steps, RoundOutcome& outcome);

class ResidentRounds final : public RoundRunner {
 public:
  // Initialises the parameters from the run's seed. `layout` must outlive this.
  ResidentRounds(const RunConfiguration& configuration, const NetworkLayout& layout,
                 std::unique_ptr<PolicyRolloutRun> rollouts);

  std::span<float> parameters() override { return parameters_.span(); }
  // `stop` is seen between rounds: a launch runs to its end. Throws DeviceError and std::runtime_error.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;
  void charge_step_cost(bool /*charge*/) override {}
  int updates_of_round() const override { return learner_->updates_due(); }
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }
  std::optional<ReplayCounts> replay_counts() const override { return std::nullopt; }
  CommunicationLedger communication() override { return ledger_; }
  void reset_communication() override { ledger_.reset(); }

 private:
  EndedEpisodes take_episodes();

  std::unique_ptr<PolicyRolloutRun> rollouts_;
  std::unique_ptr<TensorLearner> learner_;
  AlignedBuffer<float> parameters_;  // on the host, as of the last round
  CommunicationLedger ledger_;
};

}  // namespace prl
