// One MLP as LibTorch tensors that view flat parameters. algorithms/networks/mlp.hpp has the equations.
#pragma once

#include <torch/torch.h>

#include <vector>

#include "algorithms/tensor/tensor_network.hpp"

namespace prl {

class TensorMlp {
 public:
  // `parameters` and `gradient` are flat, and must outlive this. Backward passes add to `gradient`. Without one, the
  // weights are constants, through which a backward pass still reaches the inputs.
  TensorMlp(const MlpLayout& layout, Activation activation, const torch::Tensor& parameters,
            const torch::Tensor& gradient = {});

  // Returns y, [rows][head.outputs].
  torch::Tensor forward(const torch::Tensor& inputs) const;
  // Returns the change of y along the parameters of `direction`, which has the same layout.
  torch::Tensor tangent(const torch::Tensor& inputs, const TensorMlp& direction) const;

  // The hidden layers, and then the head.
  const std::vector<TensorNetwork::Layer>& layers() const { return layers_; }

 private:
  torch::Tensor apply(std::size_t layer, const torch::Tensor& x) const;
  torch::Tensor activated(const torch::Tensor& x) const;

  Activation activation_;
  std::vector<TensorNetwork::Layer> layers_;
};

}  // namespace prl
