// MLPs of one shape that take the same inputs, with each layer of all as one batched product and a backward pass by hand.
// algorithms/networks/mlp.hpp has the equations.
//
// In the flat parameters a bias follows its weights like one more row. So every layer's inputs end with a column of
// ones, and neither the bias nor its gradient needs a launch. All tensors are allocated once.
#pragma once

#include <torch/torch.h>

#include <cstdint>
#include <span>
#include <vector>

#include "algorithms/tensor/gpu_queue.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

class StackedMlps {
 public:
  // The MLPs lie equally far apart in the flat `parameters`. `inputs` is [rows][inputs + 1], with the ones.
  StackedMlps(std::span<const MlpLayout> mlps, Activation activation, const torch::Tensor& parameters,
              const torch::Tensor& inputs);

  // Returns [mlps][rows][outputs], which the next call overwrites.
  const torch::Tensor& forward();

  // After forward(), the last hidden activations, [mlps][rows][features].
  const torch::Tensor& features() const { return layers_[layers_.size() - 2].outputs; }

  // Makes room for the backward passes of the first `rows`. Returns where the caller writes the derivatives by their
  // outputs, [mlps][rows][outputs].
  torch::Tensor prepare_backward(std::int64_t rows);
  // Passes those derivatives back. A side branch of `queue` writes the gradient of the first `learning_rows` into the
  // flat `gradient`. `d_features`, if defined, are further derivatives by features().
  void backward(GpuQueue& queue, std::int64_t learning_rows, const torch::Tensor& gradient,
                const torch::Tensor& d_features = {});
  // After backward(), the derivatives by the inputs from `first_input` on, of the rows from `first_row` on. They are
  // summed over the MLPs.
  torch::Tensor input_derivatives(std::int64_t first_row, std::int64_t first_input) const;

 private:
  struct Layer {
    DenseLayer place;       // in the first MLP
    torch::Tensor weights;  // [mlps][inputs + 1][outputs]
    torch::Tensor inputs;   // [mlps][rows][inputs + 1]
    torch::Tensor outputs;  // [mlps][rows][outputs]
    torch::Tensor deltas;   // the derivatives by the outputs, before the activation
  };

  torch::Tensor matrices_in(const torch::Tensor& flat, const DenseLayer& place) const;

  Activation activation_;
  std::int64_t count_;
  std::int64_t distance_;  // from one MLP's parameters to the next one's
  std::vector<Layer> layers_;
};

}  // namespace prl
