// What the rules on tensors have in common: the views of the rollouts' memory, the network on them, and the optimiser.
#pragma once

#include <torch/torch.h>

#include <optional>
#include <stdexcept>
#include <string>

#include "algorithms/tensor/tensor_learner.hpp"
#include "algorithms/tensor/tensor_network.hpp"
#include "algorithms/tensor/tensor_optimiser.hpp"

namespace prl {

// Views of a segment's memory, a row for each (step, environment).
struct SegmentTensors {
  SegmentTensors(const TimeMajorSegment& segment, torch::Device device);

  torch::Tensor observations;      // [T N][observation_size]
  torch::Tensor actions;           // [T N][action_size]
  torch::Tensor log_probs;         // [T N]
  torch::Tensor values;            // [T N]
  torch::Tensor cut_observations;  // [T N][observation_size]; undefined where they are not kept
  torch::Tensor ends;              // [T][N], bytes
};

// Calls `work`; what LibTorch throws, many lines long, becomes a std::runtime_error of one.
template <typename Work>
auto in_one_line(const Work& work) {
  try {
    return work();
  } catch (const c10::OutOfMemoryError&) {
    throw std::runtime_error(
        "too little GPU memory to learn from a round: take a smaller --minibatch, fewer --envs or shorter rounds, or "
        "learn on the CPU");
  } catch (const c10::Error& error) {
    const std::string text = error.what_without_backtrace();
    throw std::runtime_error("LibTorch: " + text.substr(0, text.find('\n')));
  }
}

class TensorRule : public TensorLearner {
 public:
  TensorRule(const NetworkLayout& layout, const OptimiserSetting& optimiser, const LearnerPlan& plan,
             ResidentRollouts& rollouts);

  void start(std::span<const float> parameters) final;
  void learn() final;
  void copy_parameters(std::span<float> to) const final;
  void copy_gradient(std::span<float> to) const final;
  void copy_optimiser(TensorOptimiserState& to) const final;
  void restore_optimiser(const TensorOptimiserState& from) final;

 protected:
  // The updates of a round; learn() makes the rest.
  virtual void learn_segment() = 0;

  // One step by the gradient of `loss`, a number.
  void descend(const torch::Tensor& loss);

  // As algorithms/returns/explained_variance.hpp has it.
  static std::optional<double> explained_variance(const torch::Tensor& returns, const torch::Tensor& values);

  const TensorOptimiser& optimiser() const { return optimiser_; }

  // [T N] floats on the device.
  torch::Tensor column() const { return torch::empty({rows_}, gradient_.options()); }

  const NetworkLayout& layout_;
  ResidentRollouts& rollouts_;
  std::int64_t rows_;  // T N
  torch::Device device_;
  torch::Tensor gradient_;    // flat, as parameters_; the first allocation, which starts LibTorch on the device
  torch::Tensor parameters_;  // a view of the rollouts'
  SegmentTensors segment_;
  TensorNetwork network_;

 private:
  TensorOptimiser optimiser_;
};

}  // namespace prl
