// Benchmarks of the GPU kernel launches that benchmarks/gpu/timed_rows.hpp lists:
//
//   gpu/ROW                on the device, timed by its events; not run where there is none
//   gpu/ROW/kernels:host   the same kernels on the CPU, at a small size. This tests them and says nothing of a GPU.
#include <exception>

#include "benchmarks/gpu/timed_rows.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "device/platform/cuda_device.hpp"

namespace prl {
namespace {

void measure(benchmark::State& state, const gpu::TimedRow& row, bool host) try {
  if (const CudaDeviceAnswer answer = host ? CudaDeviceAnswer{} : find_cuda_device(); !host && !answer.device) {
    return skip_as_not_run(state, answer.reason);
  }
  const gpu::Launch launch = row.prepare();
  launch.seconds();  // the driver compiles a kernel at its first launch
  while (state.KeepRunning()) state.SetIterationTime(launch.seconds());
  set_rate(state, row.rate, static_cast<double>(state.iterations()) * row.amount);
  state.SetLabel(host ? kHostKernelsLabel : launch.label);
} catch (const SharedMemoryError& error) {
  skip_as_not_run(state, error.what());
} catch (const std::exception& error) {
  state.SkipWithError(error.what());
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const bool host : {false, true}) {
    for (const prl::gpu::TimedRow& row : prl::gpu::timed_rows({host})) {
      const std::string name = "gpu/" + row.name + (host ? "/kernels:host" : "");
      auto* const registered = benchmark::RegisterBenchmark(name.c_str(), prl::measure, row, host)->UseManualTime();
      // The host copies nothing, and Google Benchmark would repeat that until it had taken long enough.
      if (host && row.name.starts_with("copy_to_host")) registered->Iterations(1);
    }
  }
  return prl::run_benchmarks(argc, argv);
}
