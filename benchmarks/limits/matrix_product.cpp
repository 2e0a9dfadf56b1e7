// How many floating-point operations a second LibTorch's matrix product does, a thread a product, at the shapes of the
// presets' hidden layers: [rows][units] times [units][units].
//
//   limit/matrix_product/rows:R/units:U/threads:1|N     R: a minibatch, a whole round; N is the number of usable cores
#include <torch/torch.h>

#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

void multiply_matrices(benchmark::State& state, int rows, int units) {
  const torch::InferenceMode guard;
  const torch::Tensor inputs = torch::rand({rows, units});
  const torch::Tensor weights = torch::rand({units, units});
  torch::Tensor outputs = torch::empty({rows, units});
  for (auto _ : state) {
    at::mm_out(outputs, inputs, weights);
    benchmark::ClobberMemory();
  }
  set_rate(state, "flops/s", static_cast<double>(state.iterations()) * 2.0 * rows * units * units);
}

// Rows and units, each pair once.
std::set<std::pair<int, int>> shapes_of_presets() {
  std::set<std::pair<int, int>> shapes;
  for (const char* name : {"d4", "sb3", "tuned"}) {
    const RulePreset preset = preset_for(name, "Pendulum-v1");
    for (const int units : preset.network.hidden) {
      shapes.insert({std::get<PpoSetting>(preset.setting).minibatch, units});
      shapes.insert({preset.steps_per_round, units});
    }
  }
  return shapes;
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  at::set_num_threads(1);
  for (const auto& [rows, units] : prl::shapes_of_presets()) {
    const std::string name = "limit/matrix_product/rows:" + std::to_string(rows) + "/units:" + std::to_string(units);
    benchmark::RegisterBenchmark(name.c_str(), prl::multiply_matrices, rows, units)
        ->ThreadRange(1, prl::usable_cores())
        ->UseRealTime();
  }
  return prl::run_benchmarks(argc, argv);
}
