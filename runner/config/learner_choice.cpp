#include "runner/config/learner_choice.hpp"

#include <fmt/format.h>

#include <variant>

#include "algorithms/tensor/gpu_learner_factory.hpp"
#include "algorithms/tensor/torch_gpu.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {
namespace {

LearnerChoice automatic_learner(const RunConfiguration& c) {
  if (const std::string obstacle = why_not_resident(c); !obstacle.empty()) {
    return {"processor", "the learner on the GPU cannot take this run (" + obstacle + ")"};
  }
  if (c.network.value_hidden.empty()) {
    if (!c.mode.needs_gpu) return {"processor", "the CPU runs the kernels"};
    if (const std::string obstacle = why_no_torch_gpu(); !obstacle.empty()) return {"processor", obstacle};
  }
  if (c.algorithm() != "ppo") return {"libtorch", "prl's kernel has only PPO's loss"};
  const std::string not_in_kernels = why_not_in_kernels(c);
  if (not_in_kernels.empty()) return {"kernels", "it needs the fewest launches for an update"};
  return {"libtorch", "PPO's kernel cannot take this run (" + not_in_kernels + ")"};
}

LearnerChoice wanted_learner(const RunConfiguration& c) {
  if (c.gpu_learner == GpuLearnerKind::kAuto) return automatic_learner(c);
  if (c.gpu_learner == GpuLearnerKind::kProcessor) return {"processor", ""};
  return {c.gpu_learner == GpuLearnerKind::kKernels ? "kernels" : "libtorch", ""};
}

std::string_view why_only_the_network(const RunConfiguration& c) {
  if (!c.mode.central_learner) return "several learners synchronise through the host's memory";
  if (c.shards > 1 || c.learner_threads > 1) return "the gradients of several shards are summed on the host";
  if (c.cut_stragglers) return "--cut-stragglers leaves rollouts of different lengths";
  return why_no_gpu_learner(c.rule, c.network);
}

}  // namespace

std::string why_no_torch_gpu() {
  const TorchGpu torch = ask_torch_for_gpu();
  if (torch.reason.empty()) return "";
  const CudaDriver driver = ask_cuda_driver();
  if (driver.gpus.empty()) return fmt::format("{}, and {}", torch.reason, driver.reason);
  if (torch.cuda_version / 1000 > std::stoi(driver.version)) {
    return fmt::format(
        "LibTorch is built for CUDA {}, and the driver supports only CUDA {}: install a newer driver, or a torch for "
        "that version (docs/setting-up.md)",
        cuda_version_name(torch.cuda_version), driver.version);
  }
  return fmt::format("{}; the driver supports CUDA {} (docs/setting-up.md)", torch.reason, driver.version);
}

std::string why_not_resident(const RunConfiguration& c) {
  if (const std::string_view reason = why_no_gpu_learner(c.rule, c.network); !reason.empty())
    return std::string(reason);
  if (c.mode.asynchronous || c.mode.learner_beside_workers) {
    return "the next round's rollouts would overwrite those that the learner reads: omit --schedule";
  }
  if (c.shards > 1 || c.learner_threads > 1) {
    return "one learner takes whole minibatches: omit --shards and --learner-threads";
  }
  if (!c.network.value_hidden.empty() && (c.mode.lag > 0 || !c.publish_weights)) {
    return "the values of an older policy are not kept: omit --lag and --publish-weights";
  }
  return "";
}

std::string why_not_in_kernels(const RunConfiguration& c) {
  if (!std::holds_alternative<PpoSetting>(c.rule)) return "it has only PPO's loss: give --algorithm ppo";
  if (c.network.hidden.empty() || c.network.hidden.front() != kRolloutWidth) {
    return "it learns layers of 64 units: give --hidden 64,64";
  }
  if (!c.network.value_hidden.empty()) return "it learns only linear heads: give --value-hidden none";
  return why_not_resident(c);
}

LearnerChoice learner_of_gpu_rollouts(const RunConfiguration& c) {
  LearnerChoice learner = wanted_learner(c);
  const std::string obstacle = c.mode.needs_gpu && learner.name != "processor" ? why_no_torch_gpu() : "";
  if (obstacle.empty()) return learner;
  const char* const other_options = c.network.value_hidden.empty() ? "" : " --value-hidden none";
  throw DeviceError(fmt::format("--gpu-learner {}: {}; --gpu-learner processor{} needs no LibTorch", learner.name,
                                obstacle, other_options));
}

LearnerChoice learner_on_device(const RunConfiguration& c) {
  const std::string_view obstacle = why_only_the_network(c);
  if (!obstacle.empty()) return {"autograd", std::string(obstacle)};
  return {"tensors", "one learner has all samples, so the loss and the optimiser can stay on the GPU"};
}

bool has_gpu_learner(const RunConfiguration& c) {
  if (c.mode.collects_on_gpu) return learner_of_gpu_rollouts(c).name != "processor";
  return c.network.device != Device::kCpu && learner_on_device(c).name == "tensors";
}

}  // namespace prl
