#include "runner/io/gpu_record.hpp"

#include "algorithms/tensor/torch_gpu.hpp"
#include "device/platform/cuda_driver.hpp"
#include "device/platform/device_memory.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/external/python_module.hpp"
#include "runner/config/learner_choice.hpp"

namespace prl {
namespace {

Json without_device() {
  Json json;
  for (const char* field : {"device", "capability", "driver", "number", "tf32", "deterministic", "peak_memory_bytes"}) {
    json[field] = nullptr;
  }
  return json;
}

void add_device(const RunConfiguration& c, bool with_torch, Json& json) {
  const CudaDriver driver = ask_cuda_driver();
  if (driver.gpus.empty()) return;
  json["device"] = driver.gpus.front().name;
  json["capability"] = driver.gpus.front().capability;
  json["driver"] = driver.version;
  json["number"] = c.gpu_number.value_or(0);
  // Our own kernels never round to TF32, and use no cuDNN.
  json["tf32"] = false;
  if (const PythonModule* const module = python_module_of(c.network)) {
    // python/prl/env_host/network/gpu.py sets both in every interpreter.
    json["deterministic"] = true;
    if (module->peak_gpu_bytes() > 0) json["peak_memory_bytes"] = module->peak_gpu_bytes();
    return;
  }
  std::size_t peak_bytes = memory_of_kernels().peak_bytes();
  if (with_torch) {
    const TorchGpu torch = ask_torch_for_gpu();
    json["tf32"] = torch.tf32;
    json["deterministic"] = torch.deterministic;
    if (torch.peak_bytes == 0) return;
    peak_bytes += torch.peak_bytes;
  }
  json["peak_memory_bytes"] = peak_bytes;
}

}  // namespace

Json gpu_record_json(const RunConfiguration& c, const TrainingResult& result) {
  const bool collects = mode_of(c).collects_on_gpu;
  const LearnerChoice learner = collects ? learner_of_gpu_rollouts(c) : learner_on_device(c);
  Json json = without_device();
  if (c.gpu_kernels == GpuKernels::kDevice) add_device(c, !collects || learner.name == "in-place", json);
  if (collects) {
    json["arithmetic"] = rollout_arithmetic(c.network.hidden.front());
    json["kernel_seconds"] = result.kernel_seconds;
  }
  json["learner"] = learner.name;
  json["learner_reason"] = learner.reason;
  return json;
}

Json table_gpu_record_json(GpuKernels kernels) {
  Json json = without_device();
  if (kernels == GpuKernels::kDevice) add_device(RunConfiguration(), false, json);
  return json;
}

}  // namespace prl
