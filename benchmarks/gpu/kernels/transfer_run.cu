// The device's form. By the host's clock, up to where the device has it all: a copy from pageable memory may return
// when the driver has the bytes and the device not yet.
#include "benchmarks/gpu/kernels/transfer_run.hpp"

#include <chrono>
#include <vector>

#include "device/platform/cuda_check.cuh"

namespace prl {
namespace {

template <typename Bytes>
class DeviceTransfers final : public TransferRun {
 public:
  explicit DeviceTransfers(std::size_t bytes) : host_(bytes), device_(bytes) {}

  std::byte* host() override { return host_.data(); }
  double to_device() override {
    return seconds_of([&] { device_.copy_from(host_.data()); });
  }
  double to_host() override {
    return seconds_of([&] { device_.copy_to(host_.data()); });
  }

 private:
  template <typename Copy>
  static double seconds_of(const Copy& copy) {
    const auto begin = std::chrono::steady_clock::now();
    copy();
    check_cuda(cudaDeviceSynchronize(), "waiting for a copy");
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  }

  Bytes host_;
  DeviceBuffer<std::byte> device_;
};

}  // namespace

std::unique_ptr<TransferRun> transfers_on_device(std::size_t bytes, HostMemory memory) {
  if (const CudaDeviceAnswer answer = find_cuda_device(); !answer.device) throw DeviceError(answer.reason);
  if (memory == HostMemory::kPinned) return std::make_unique<DeviceTransfers<PinnedBuffer<std::byte>>>(bytes);
  return std::make_unique<DeviceTransfers<std::vector<std::byte>>>(bytes);
}

}  // namespace prl
