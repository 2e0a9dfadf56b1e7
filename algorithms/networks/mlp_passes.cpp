#include "algorithms/networks/mlp_passes.hpp"

#include "algorithms/networks/mlp.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {
namespace {

class CpuMlpPasses final : public MlpPasses {
 public:
  CpuMlpPasses(const MlpLayout& layout, Activation activation, int max_rows) : mlp_(layout, activation, max_rows) {}

  const float* forward(const float* parameters, const float* inputs, int rows) override {
    return mlp_.forward(parameters, inputs, rows);
  }
  const float* features() const override { return mlp_.features(); }
  void backward(const float* parameters, const float* d_outputs, std::span<float> gradient) override {
    mlp_.backward(parameters, d_outputs, gradient);
  }
  void tangent(const float* parameters, const float* direction, float* change) override {
    mlp_.tangent(parameters, direction, change);
  }

 private:
  Mlp mlp_;
};

}  // namespace

std::unique_ptr<MlpPasses> make_mlp_passes(const NetworkLayout& layout, const MlpLayout& mlp, int max_rows) {
  if (layout.spec.device != Device::kCpu) return torch_library().make_autograd_mlp(layout, mlp);
  return std::make_unique<CpuMlpPasses>(mlp, layout.spec.activation, max_rows);
}

}  // namespace prl
