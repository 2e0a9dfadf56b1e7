// DQN's update on a GPU: the loss of algorithms/dqn/dqn_loss.hpp, derived by autograd, then clipping and Adam. The
// weights, the target network and Adam's moments stay on the device from one call to the next.
//
// A batch goes to the device in one copy. LibTorch's types stay out of this header, so that few files compile them.
#pragma once

#include <memory>
#include <span>

#include "algorithms/dqn/dqn_setting.hpp"
#include "algorithms/tensor/tensor_learner.hpp"

namespace prl {

// Columns in the host's memory. Each network's observations are normalised by its own statistics.
struct DqnBatch {
  const float* observations = nullptr;
  const float* next_for_target = nullptr;
  const float* next_for_online = nullptr;
  const float* actions = nullptr;
  const float* rewards = nullptr;
  const float* discounts = nullptr;
  const float* importance_weights = nullptr;  // read only with a prioritised replay
};

// Spans of parameters have parameter_count floats, whose normalisation statistics are never written. All functions
// throw std::runtime_error with one line.
class TensorDqn {
 public:
  virtual ~TensorDqn() = default;

  virtual void load(std::span<const float> parameters, std::span<const float> target,
                    const TensorOptimiserState& optimiser) = 0;

  // Both keep the batch's errors y - Q(s, a), the first of which copy_errors() fetches.
  virtual void compute_errors(const DqnBatch& batch) = 0;
  virtual void update(const DqnBatch& batch, float learning_rate) = 0;
  virtual void copy_errors(std::span<float> to) const = 0;
  // theta' <- theta' + weight (theta - theta')
  virtual void move_target(float weight) = 0;

  virtual void copy_parameters(std::span<float> to) const = 0;
  virtual void copy_state(std::span<float> target, TensorOptimiserState& optimiser) const = 0;

  // The sum covers the updates since the last clear_loss().
  virtual void clear_loss() = 0;
  virtual float loss_sum() const = 0;
};

// This function is in the LibTorch library, and other code reaches it through TorchLibrary.
std::unique_ptr<TensorDqn> make_tensor_dqn(const NetworkLayout& layout, const DqnSetting& setting);

}  // namespace prl
