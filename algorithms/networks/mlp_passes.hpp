// The passes of an MLP (mlp.hpp) on whichever device the network is. All arguments and results are in the host's memory.
#pragma once

#include <memory>
#include <span>

#include "core/policies/network_layout.hpp"

namespace prl {

class MlpPasses {
 public:
  virtual ~MlpPasses() = default;

  // Returns y, [rows][head.outputs]. The calls below refer to the last of these passes, and need its `parameters`.
  virtual const float* forward(const float* parameters, const float* inputs, int rows) = 0;
  // The last hidden activations, for gSDE. Null if they are on a GPU.
  virtual const float* features() const = 0;
  // Writes this network's part of `gradient`. Several backward passes may follow one forward pass.
  virtual void backward(const float* parameters, const float* d_outputs, std::span<float> gradient) = 0;
  // Writes the change of y along `direction`, a vector like the parameters.
  virtual void tangent(const float* parameters, const float* direction, float* change) = 0;
};

// `mlp` is a part of `layout`.
std::unique_ptr<MlpPasses> make_mlp_passes(const NetworkLayout& layout, const MlpLayout& mlp, int max_rows);

// The same for a layout whose device is not the CPU. This function is in the LibTorch library.
std::unique_ptr<MlpPasses> make_autograd_mlp(const NetworkLayout& layout, const MlpLayout& mlp);

}  // namespace prl
