#include "device/platform/cuda_driver.hpp"

#include <dlfcn.h>

#include <array>

#include "device/platform/cuda_device.hpp"

namespace prl {
namespace {

// These numbers and the functions' names are part of the driver's binary interface, which cuda.h declares.
constexpr int kNoDevice = 100;
constexpr int kCapabilityMajor = 75;
constexpr int kCapabilityMinor = 76;

struct NoGpuError : DeviceError {
  NoGpuError() : DeviceError("the driver sees no GPU; check nvidia-smi and CUDA_VISIBLE_DEVICES") {}
};

template <typename... Arguments>
void call(void* driver, const char* name, Arguments... arguments) {
  void* const function = dlsym(driver, name);
  if (function == nullptr) throw DeviceError(std::string("the NVIDIA driver is too old: it has no ") + name);
  const int status = reinterpret_cast<int (*)(Arguments...)>(function)(arguments...);
  if (status == kNoDevice) throw NoGpuError();
  if (status != 0) {
    throw DeviceError(std::string("the NVIDIA driver's ") + name + " failed with error " + std::to_string(status) +
                      "; check nvidia-smi");
  }
}

VisibleGpu describe_gpu(void* driver, int number) {
  int device = 0;
  call(driver, "cuDeviceGet", &device, number);
  std::array<char, 256> name{};
  call(driver, "cuDeviceGetName", name.data(), static_cast<int>(name.size()), device);
  int major = 0;
  int minor = 0;
  call(driver, "cuDeviceGetAttribute", &major, kCapabilityMajor, device);
  call(driver, "cuDeviceGetAttribute", &minor, kCapabilityMinor, device);
  std::size_t memory_bytes = 0;
  call(driver, "cuDeviceTotalMem_v2", &memory_bytes, device);
  return {name.data(), std::to_string(major) + "." + std::to_string(minor), memory_bytes};
}

}  // namespace

CudaDriver ask_cuda_driver() {
  void* const driver = dlopen("libcuda.so.1", RTLD_NOW | RTLD_LOCAL);
  if (driver == nullptr) return {"", {}, "this machine has no NVIDIA driver"};
  CudaDriver answer;
  try {
    int version = 0;
    call(driver, "cuDriverGetVersion", &version);
    answer.version = cuda_version_name(version);
    call(driver, "cuInit", 0U);
    int count = 0;
    call(driver, "cuDeviceGetCount", &count);
    for (int number = 0; number < count; ++number) answer.gpus.push_back(describe_gpu(driver, number));
    if (count == 0) throw NoGpuError();
  } catch (const NoGpuError& error) {
    answer.gpus.clear();
    answer.reason = error.what();
  } catch (const DeviceError& error) {
    answer.gpus.clear();
    answer.reason = error.what();
    answer.has_failed = true;
  }
  return answer;
}

}  // namespace prl
