// SAC's update on a GPU: the losses of algorithms/sac/sac_loss.hpp, derived by autograd, then Adam and the targets'
// Polyak average. The parameters, the targets and Adam's moments stay on the device from one call to the next.
//
// A batch goes to the device in one copy of 4 rows (2 observation size + 3 action size + 2) bytes. Nothing comes back
// unless it is asked for. LibTorch's types stay out of this header, so that few files compile them.
#pragma once

#include <memory>
#include <span>

#include "algorithms/sac/sac_setting.hpp"
#include "algorithms/tensor/tensor_learner.hpp"

namespace prl {

// Columns in the host's memory. The observations are normalised.
struct SacBatch {
  const float* observations = nullptr;
  const float* next_observations = nullptr;
  const float* actions = nullptr;
  const float* noise = nullptr;       // z of the actions in the policy's loss
  const float* next_noise = nullptr;  // z of the actions in the critics' targets
  const float* rewards = nullptr;
  const float* discounts = nullptr;
};

// One shard's contributions to the means over the whole batch, summed over updates.
struct SacSums {
  double policy_loss = 0.0;
  double critic_loss = 0.0;
  double entropy = 0.0;
};

// Spans have parameter_count floats. All functions throw std::runtime_error with one line.
class TensorSac {
 public:
  virtual ~TensorSac() = default;

  virtual void load(std::span<const float> parameters, std::span<const float> targets) = 0;
  virtual void restore_optimiser(const TensorOptimiserState& from) = 0;

  virtual void compute_gradient(const SacBatch& batch) = 0;
  // Applies the last gradient, and moves the targets.
  virtual void step(float learning_rate) = 0;

  virtual void copy_gradient(std::span<float> to) const = 0;
  virtual void copy_parameters(std::span<float> to) const = 0;
  // Checkpoints use what follows.
  virtual void copy_state(std::span<float> targets, TensorOptimiserState& optimiser) const = 0;

  // The sums cover the gradients since the last clear_sums().
  virtual void clear_sums() = 0;
  virtual SacSums sums() const = 0;
};

// For batches of `rows` of the setting's rows. This function is in the LibTorch library, and other code reaches it
// through TorchLibrary.
std::unique_ptr<TensorSac> make_tensor_sac(const NetworkLayout& layout, const SacSetting& setting, int rows);

}  // namespace prl
