// The suite's networks as LibTorch tensors that view flat parameters, on whatever device those lie: autograd makes the
// backward pass.
//
// Only files that compute with tensors include this: LibTorch's headers take long to compile.
#pragma once

#include <torch/torch.h>

#include <vector>

#include "algorithms/networks/sequences.hpp"
#include "core/accounting/device_copies.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// `count` floats on `device` as a tensor that owns nothing. from_blob takes no pointer to const; who may write is the
// caller's matter.
inline torch::Tensor view_of(const float* data, torch::IntArrayRef shape, torch::Device device = torch::kCPU) {
  return torch::from_blob(const_cast<float*>(data), shape, torch::TensorOptions(torch::kFloat32).device(device));
}

// Writes `tensor` to the host's `target`, unless that is null.
inline void copy_out(const torch::Tensor& tensor, float* target) {
  if (target != nullptr) view_of(target, tensor.sizes()).copy_(tensor.detach());
}

// The same, as a copy that the run counts if the tensor is on a GPU.
void copy_out(CopyPurpose purpose, const torch::Tensor& tensor, float* target);

class TensorNetwork {
 public:
  struct Outputs {
    torch::Tensor heads;          // [rows][head_size]
    torch::Tensor values;         // [rows][1]
    torch::Tensor states = {};    // [rows][state_size] after each row, of a recurrent network
    torch::Tensor log_stds = {};  // [head_size] of a Gaussian policy, or [rows][head_size] with gSDE
  };
  struct Layer {
    DenseLayer place;
    torch::Tensor weight;  // [inputs][outputs], or a convolution's filters
    torch::Tensor bias;
  };

  // `parameters` are flat (NetworkLayout) and must outlive this, as must the layout.
  TensorNetwork(const NetworkLayout& layout, const float* parameters, torch::Device device = torch::kCPU);

  // What forward() takes, for rows of observations on the host: these themselves, or the features of images and then the vector.
  torch::Tensor inputs(const float* observations, int rows) const;
  // The same for rows that are on the device.
  torch::Tensor inputs(const torch::Tensor& observations) const;

  // A recurrent network needs the rows' sequences. With a centralised critic, a row has all agents' observations.
  Outputs forward(const torch::Tensor& observations, const Sequences* sequences = nullptr) const;
  // The heads alone, of a network that is not recurrent.
  torch::Tensor heads(const torch::Tensor& observations) const;
  // The values alone.
  torch::Tensor values(const torch::Tensor& observations) const;

  // Writes the gradient of `loss`, a number, to the trainable part of the flat `gradient`, in one launch.
  void differentiate(const torch::Tensor& loss, const torch::Tensor& gradient) const;

  // All layers: the convolutions, the stacks, the branches, the LSTMs, the heads.
  const std::vector<Layer>& layers() const { return layers_; }

 private:
  torch::Tensor convolve(const torch::Tensor& pixels, std::size_t first_layer, std::size_t layers) const;
  // Returns h and c side by side.
  torch::Tensor run_core(std::size_t stack, const torch::Tensor& inputs, const Sequences& sequences) const;
  // `own`: a stack or a branch of the layout.
  torch::Tensor run_layers(const std::vector<DenseLayer>& own, torch::Tensor x) const;
  torch::Tensor apply(const Layer& layer, const torch::Tensor& x) const;
  torch::Tensor log_stds(const torch::Tensor& features) const;
  const Layer& policy_head() const { return layers_[layers_.size() - 2]; }
  const Layer& value_head() const { return layers_.back(); }

  const NetworkLayout* layout_;
  torch::Device device_;
  std::vector<Layer> layers_;
  torch::Tensor log_std_;
};

// Writes the layers' gradients to their places in the host's flat `gradient`. They leave a GPU in one copy.
void copy_gradients(const std::vector<TensorNetwork::Layer>& layers, float* gradient);

}  // namespace prl
