#include "device/platform/cuda_device.hpp"

#include "device/platform/build_mismatch.hpp"
#include "device/platform/cuda_check.cuh"
#include "device/platform/cuda_driver.hpp"

namespace prl {
namespace {

// Asked for, never launched: whether this build has code for the device.
__global__ void probe() {}

std::string why_no_device(cudaError_t status) {
  if (status == cudaErrorNoDevice) {
    return "no CUDA device: the driver sees no GPU; check nvidia-smi and CUDA_VISIBLE_DEVICES";
  }
  if (status == cudaErrorInsufficientDriver) {
    int driver = 0;
    if (cudaDriverGetVersion(&driver) != cudaSuccess || driver == 0) {
      return "no CUDA device: this machine has no NVIDIA driver; install it, or run where there is one";
    }
    return "no CUDA device: the driver knows CUDA " + cuda_version_name(driver) + ", the kernels were built with " +
           PRL_CUDA_VERSION ": install a newer driver, or build with an older toolkit";
  }
  return std::string("no CUDA device: ") + cudaGetErrorString(status);
}

}  // namespace

std::string_view cuda_toolkit_version() { return PRL_CUDA_VERSION; }

CudaDeviceAnswer find_cuda_device() {
  int count = 0;
  if (const cudaError_t status = cudaGetDeviceCount(&count); status != cudaSuccess) {
    (void)cudaGetLastError();
    return {std::nullopt, why_no_device(status)};
  }
  if (count == 0) return {std::nullopt, why_no_device(cudaErrorNoDevice)};
  cudaDeviceProp properties{};
  int driver = 0;
  check_cuda(cudaGetDeviceProperties(&properties, 0), "asking for its properties");
  check_cuda(cudaDriverGetVersion(&driver), "asking for its driver's version");
  CudaDevice device;
  device.name = properties.name;
  device.driver = cuda_version_name(driver);
  device.capability = std::to_string(properties.major) + "." + std::to_string(properties.minor);
  device.multiprocessors = properties.multiProcessorCount;
  device.multiprocessor_shared_bytes = properties.sharedMemPerMultiprocessor;
  cudaFuncAttributes attributes{};
  // The first call that needs the device itself, which others may hold or have filled.
  if (const cudaError_t status = cudaFuncGetAttributes(&attributes, probe); status != cudaSuccess) {
    (void)cudaGetLastError();
    if (status == cudaErrorUnsupportedPtxVersion) return {std::nullopt, why_ptx_is_refused(device, PRL_CUDA_VERSION)};
    const bool built_for_another = status == cudaErrorNoKernelImageForDevice || status == cudaErrorInvalidDeviceFunction;
    if (!built_for_another) return {std::nullopt, why_no_device(status)};
    if (properties.major * 10 + properties.minor < 75) {
      return {std::nullopt, "no CUDA device: " + device.name + " is older than compute capability 7.5, which the kernels need"};
    }
    return {std::nullopt, why_no_code_fits(device, PRL_CUDA_TARGETS)};
  }
  check_cuda(cudaMemGetInfo(&device.free_bytes, &device.memory_bytes), "asking for its free memory");
  return {device, ""};
}

}  // namespace prl
