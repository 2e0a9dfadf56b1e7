// The suite's matrix product beside LibTorch's, on one thread and at the shapes of the learners' layers.
//
//   product/LAYER/forward/prl|libtorch            y = x W
//   product/LAYER/weight_gradient/prl|libtorch    dW = x^T dy
//
// No operand has zeros, so these rows time the dense tiles, also on a CPU where prl skips the zeros behind a ReLU.
#include <torch/torch.h>

#include <array>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/numerics/matrix_product.hpp"
#include "core/policies/image_encoder.hpp"

namespace prl {
namespace {

struct LayerShape {
  const char* name;
  int batch;
  int inputs;
  int outputs;
};

constexpr int kPatches = ImageEncoder::kPatchesAtOnce;
constexpr std::array kLayers{
    LayerShape{"ppo_64", 128, 64, 64},           LayerShape{"ppo_256", 64, 256, 256},
    LayerShape{"sac_256", 256, 256, 256},        LayerShape{"cnn_first", kPatches, 256, 32},
    LayerShape{"cnn_second", kPatches, 512, 64}, LayerShape{"cnn_third", kPatches, 576, 64},
    LayerShape{"cnn_dense", 256, 3136, 512},
};

MatrixProduct product_of(const torch::Tensor& a, const torch::Tensor& b, const torch::Tensor& c) {
  return {.rows = static_cast<int>(c.size(0)),
          .columns = static_cast<int>(c.size(1)),
          .depth = static_cast<int>(a.size(1)),
          .a = a.data_ptr<float>(),
          .a_row_stride = a.stride(0),
          .a_depth_stride = a.stride(1),
          .b = b.data_ptr<float>(),
          .b_stride = b.stride(0),
          .c = c.data_ptr<float>(),
          .c_stride = c.stride(0)};
}

void time_product(benchmark::State& state, LayerShape layer, bool is_forward, bool by_libtorch) {
  const torch::InferenceMode guard;
  const torch::Tensor inputs = torch::rand({layer.batch, layer.inputs});
  const torch::Tensor a = is_forward ? inputs : inputs.t();
  const torch::Tensor b = torch::rand({a.size(1), layer.outputs});
  torch::Tensor c = torch::zeros({a.size(0), layer.outputs});
  const MatrixProduct product = product_of(a, b, c);
  while (state.KeepRunning()) {
    if (by_libtorch) {
      at::mm_out(c, a, b);
    } else {
      multiply(product);
    }
    benchmark::ClobberMemory();
  }
  constexpr double kRelativeTolerance = 1e-4;
  if (!torch::allclose(c, at::mm(a, b), kRelativeTolerance)) state.SkipWithError("the product differs from LibTorch's");
  const double flops = 2.0 * layer.batch * layer.inputs * layer.outputs;
  set_rate(state, "flops/s", static_cast<double>(state.iterations()) * flops);
  require(state, {.flops = flops});
}

void register_all() {
  for (const LayerShape& layer : kLayers) {
    for (const bool is_forward : {true, false}) {
      const std::string name = std::string("product/") + layer.name + (is_forward ? "/forward" : "/weight_gradient");
      benchmark::RegisterBenchmark((name + "/prl").c_str(), time_product, layer, is_forward, false);
      benchmark::RegisterBenchmark((name + "/libtorch").c_str(), time_product, layer, is_forward, true);
    }
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  at::set_num_threads(1);
  prl::register_all();
  return prl::run_benchmarks(argc, argv);
}
