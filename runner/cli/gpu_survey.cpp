#include "runner/cli/gpu_survey.hpp"

#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/process/child_answer.hpp"

namespace prl {
namespace {

// prl/study/machine/build.py waits longer than all three questions together.
constexpr std::chrono::seconds kDriverLimit{45};
constexpr std::chrono::seconds kTorchLimit{120};  // Its CUDA libraries have gigabytes, and may lie on a network disk.

Json driver_json(const CudaDriver& driver) {
  Json gpus = Json::array();
  for (const VisibleGpu& gpu : driver.gpus) {
    gpus.push_back({{"name", gpu.name}, {"capability", gpu.capability}, {"memory_bytes", gpu.memory_bytes}});
  }
  return {{"reason", driver.reason}, {"driver", driver.version}, {"gpus", gpus}, {"driver_failed", driver.has_failed}};
}

Json kernels_json(const CudaDeviceAnswer& answer) {
  Json json = {{"device", nullptr}, {"reason", answer.reason}};
  if (const std::optional<CudaDevice>& device = answer.device) {
    json["device"] = {{"name", device->name},
                      {"capability", device->capability},
                      {"driver", device->driver},
                      {"multiprocessors", device->multiprocessors},
                      {"memory_bytes", device->memory_bytes}};
  }
  return json;
}

Json survey_driver() {
  try {
    const auto question = [] { return driver_json(ask_cuda_driver()).dump(); };
    return Json::parse(answer_of_child("the NVIDIA driver", kDriverLimit, question));
  } catch (const DeviceError& error) {
    return driver_json({"", {}, error.what(), true});
  }
}

Json survey_kernels() {
  try {
    const auto question = [] { return kernels_json(find_cuda_device()).dump(); };
    return Json::parse(answer_of_child("CUDA's runtime", kDriverLimit, question));
  } catch (const DeviceError& error) {
    return kernels_json({std::nullopt, error.what()});
  }
}

std::string survey_torch() {
  try {
    return answer_of_child("LibTorch", kTorchLimit, why_no_torch_gpu);
  } catch (const DeviceError& error) {
    return error.what();
  }
}

}  // namespace

Json survey_gpus() {
  Json cuda = survey_driver();
  // Only a machine with a GPU is worth loading LibTorch for.
  if (!cuda["gpus"].empty()) cuda["reason"] = survey_torch();
  Json json = survey_kernels();
  json["learner_reason"] = json["device"].is_null() ? json["reason"] : cuda["reason"];
  json["cuda"] = cuda;
  return json;
}

}  // namespace prl
