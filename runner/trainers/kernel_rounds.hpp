// Rounds of PPO wholly in our own GPU kernels (device/learning/ppo_training.hpp). They have not run on a device yet.
//
// On a device, each round counts these bytes, for P parameters and N environments:
//   weights   4 P    from the device, since the parameters are checked after every round
//   control   12 N   from the device, for the returns of episodes
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "device/learning/ppo_training_run.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/round_runner.hpp"

namespace prl {

class KernelRounds final : public RoundRunner {
 public:
  // Initialises the parameters from the run's seed. `configuration` must outlive this.
  KernelRounds(const RunConfiguration& configuration, const NetworkLayout& layout);

  std::span<float> parameters() override { return parameters_.span(); }
  // `stop` is checked only between rounds. The seconds are measured by the device's events. Throws DeviceError.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override;
  void charge_step_cost(bool /*charge*/) override {}
  int updates_of_round() const override { return updates_; }
  std::optional<ReplayCounts> replay_counts() const override { return std::nullopt; }
  CommunicationLedger communication() override { return ledger_; }
  void reset_communication() override { ledger_.reset(); }

 private:
  const RunConfiguration& configuration_;
  bool on_device_;
  AlignedBuffer<float> parameters_;  // the host's copy, as of the last round
  std::unique_ptr<PpoTrainingRun> training_;
  int updates_ = 0;
  CommunicationLedger ledger_;
};

}  // namespace prl
