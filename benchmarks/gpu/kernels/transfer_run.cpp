// The host's form: copies between two buffers.
#include "benchmarks/gpu/kernels/transfer_run.hpp"

#include <chrono>
#include <cstring>
#include <vector>

namespace prl {
namespace {

class HostTransfers final : public TransferRun {
 public:
  explicit HostTransfers(std::size_t bytes) : host_(bytes), other_(bytes) {}

  std::byte* host() override { return host_.data(); }
  double to_device() override { return copy(host_, other_); }
  double to_host() override { return copy(other_, host_); }

 private:
  static double copy(const std::vector<std::byte>& from, std::vector<std::byte>& to) {
    const auto begin = std::chrono::steady_clock::now();
    std::memcpy(to.data(), from.data(), from.size());
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  }

  std::vector<std::byte> host_;
  std::vector<std::byte> other_;
};

}  // namespace

std::unique_ptr<TransferRun> transfers_on_host(std::size_t bytes, HostMemory) {
  return std::make_unique<HostTransfers>(bytes);
}

}  // namespace prl
