#include "runner/config/learner_choice.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "algorithms/descriptor.hpp"
#include "algorithms/tensor/staged_learner.hpp"
#include "algorithms/tensor/tensor_learner.hpp"
#include "algorithms/tensor/torch_gpu.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {
namespace {

// An update of fewer rows fills only a few of a GPU's multiprocessors, and its launches are expected to take longer than
// the CPU's arithmetic. Nobody has measured this number.
constexpr int kLeastRowsForGpu = 1024;

int rows_of_update(const RunConfiguration& c) {
  const int minibatch = descriptor_of(c.rule).capabilities.minibatch;
  return minibatch > 0 ? std::min(minibatch, c.steps_per_round) : c.steps_per_round;
}

LearnerChoice automatic_learner(const RunConfiguration& c) {
  if (!c.mode.needs_gpu) return {"processor", "the CPU runs the kernels"};
  if (const std::string obstacle = why_not_resident(c); !obstacle.empty()) {
    return {"processor", "no learner on the GPU can take this run (" + obstacle + ")"};
  }
  if (const int rows = rows_of_update(c); rows < kLeastRowsForGpu) {
    return {"processor", fmt::format("an update has {} rows, and a GPU is taken from {} on", rows, kLeastRowsForGpu)};
  }
  const std::string not_in_kernels = why_not_in_kernels(c);
  if (not_in_kernels.empty()) return {"kernels", "it needs the fewest launches for an update"};
  if (const std::string obstacle = why_no_torch_gpu(); !obstacle.empty()) return {"processor", obstacle};
  return {"in-place", "LibTorch has the GPU, and the kernels cannot learn this run (" + not_in_kernels + ")"};
}

std::string_view why_only_the_network(const RunConfiguration& c) {
  if (!c.mode.central_learner) return "several learners synchronise through the host's memory";
  if (c.shards > 1 || c.learner_threads > 1) return "the gradients of several shards are summed on the host";
  if (c.cut_stragglers) return "--cut-stragglers leaves rollouts of different lengths";
  return why_not_staged(c.rule, c.network);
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
  if (const std::string_view reason = why_not_on_tensors(c.rule); !reason.empty()) return std::string(reason);
  const ModeDescriptor& mode = c.mode;
  if (mode.asynchronous || mode.lag > 0 || !c.publish_weights) {
    return "the next round's rollouts would overwrite those that the learner reads: omit --schedule, --lag and "
           "--publish-weights";
  }
  if (c.shards > 1 || c.learner_threads > 1) {
    return "one learner takes whole minibatches: omit --shards and --learner-threads";
  }
  if (!c.checkpoint.learner_from.empty())
    return "this learner cannot take over another run's state: omit --learner-from";
  if (!c.checkpoint.file.empty() || !c.checkpoint.resume.empty()) {
    return "this learner does not save the state of its environments: omit --checkpoint and --resume";
  }
  if (c.network.normalise_observations || c.network.normalise_rewards) {
    return "this learner does not normalise: give --normalise-observations false --normalise-rewards false";
  }
  return "";
}

std::string why_not_in_kernels(const RunConfiguration& c) {
  const auto* ppo = std::get_if<PpoSetting>(&c.rule);
  if (ppo == nullptr) return "the kernels have only PPO's loss: give --algorithm ppo";
  if (ppo->anneal_clip) return "the kernels have a fixed clip range: give --anneal-clip false";
  if (c.network.hidden.empty() || c.network.hidden.front() != kRolloutWidth)
    return "the kernels learn layers of 64 units: give --hidden 64,64";
  return why_not_resident(c);
}

LearnerChoice learner_of_gpu_rollouts(const RunConfiguration& c) {
  if (c.gpu_learner == GpuLearner::kAuto) return automatic_learner(c);
  if (c.gpu_learner == GpuLearner::kProcessor) return {"processor", ""};
  if (c.gpu_learner == GpuLearner::kKernels) return {"kernels", ""};
  const std::string obstacle = c.mode.needs_gpu ? why_no_torch_gpu() : "";
  if (!obstacle.empty()) {
    throw DeviceError("--gpu-learner in-place: " + obstacle + "; --gpu-learner processor needs no LibTorch");
  }
  return {"in-place", ""};
}

LearnerChoice learner_on_device(const RunConfiguration& c) {
  const std::string_view obstacle = why_only_the_network(c);
  if (!obstacle.empty()) return {"autograd", std::string(obstacle)};
  return {"tensors", "one learner has all samples, so the loss and the optimiser can stay on the GPU"};
}

}  // namespace prl
