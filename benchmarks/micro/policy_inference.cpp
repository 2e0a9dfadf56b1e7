// Policy inference for acting on Pendulum-v1, one core: policy head and value of a batch of observations.
//
//   policy/forward/PRESET/kernel/batch:N     the suite's own kernel on flat parameters
//   policy/forward/PRESET/torch/batch:N      the same network as LibTorch modules in inference mode
#include <algorithm>
#include <cmath>
#include <string>

#include "benchmarks/loops/inference.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "benchmarks/micro/support/torch_policy.hpp"

namespace prl {
namespace {

template <typename Forward>
void measure(benchmark::State& state, InferenceLoop& batch, const Forward& forward) {
  for (auto _ : state) {
    forward();
    benchmark::DoNotOptimize(batch.values.data());
    benchmark::ClobberMemory();
  }
  set_rate(state, "rows/s", static_cast<double>(state.iterations()) * batch.rows);
  const NetworkLayout& layout = batch.network.layout;
  const double parameter_bytes = sizeof(float) * static_cast<double>(layout.parameter_count);
  require(state,
          {.flops = batch.rows * forward_flops(layout), .read_bytes = parameter_bytes, .span_bytes = parameter_bytes});
}

void kernel_forward(benchmark::State& state, const std::string& preset, int rows) {
  InferenceLoop batch(preset, rows);
  measure(state, batch, [&] { batch.once(); });
}

bool nearly_equal(const AlignedBuffer<float>& a, const AlignedBuffer<float>& b) {
  return std::ranges::equal(a.span(), b.span(), [](float x, float y) { return std::abs(x - y) < 1e-4F; });
}

void torch_forward(benchmark::State& state, const std::string& preset, int rows) {
  InferenceLoop batch(preset, rows);
  TorchPolicy policy(batch.network.layout, batch.network.parameters.data());
  const auto forward = [&] {
    policy.forward(batch.observations.data(), rows, batch.heads.data(), batch.values.data());
  };
  // Two rates of different functions would be no comparison.
  InferenceLoop expected(preset, rows);
  expected.once();
  forward();
  if (!nearly_equal(batch.values, expected.values) || !nearly_equal(batch.heads, expected.heads)) {
    state.SkipWithError("the LibTorch modules compute another function than the kernel");
    return;
  }
  measure(state, batch, forward);
}

void register_preset(const std::string& preset) {
  for (int rows = 1; rows <= 256; rows *= 4) {
    const std::string batch = "/batch:" + std::to_string(rows);
    const std::string name = "policy/forward/" + preset;
    benchmark::RegisterBenchmark((name + "/kernel" + batch).c_str(), kernel_forward, preset, rows);
    benchmark::RegisterBenchmark((name + "/torch" + batch).c_str(), torch_forward, preset, rows);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const char* preset : {"d4", "sb3", "tuned"}) prl::register_preset(preset);
  return prl::run_benchmarks(argc, argv);
}
