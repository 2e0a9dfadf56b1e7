
#include <cstddef>
#include <string>
#include <vector>

#include "benchmarks/gpu/kernels/transfer_run.hpp"
#include "benchmarks/gpu/rows.hpp"

namespace prl::gpu {
namespace {

std::byte byte_at(std::size_t n) { return static_cast<std::byte>(n * 7 + n / 251); }

// How many bytes are others after a way there and back.
std::size_t changed_bytes(TransferRun& run, std::size_t bytes) {
  for (std::size_t n = 0; n < bytes; ++n) run.host()[n] = byte_at(n);
  run.to_device();
  for (std::size_t n = 0; n < bytes; ++n) run.host()[n] = std::byte{0};
  run.to_host();
  std::size_t changed = 0;
  for (std::size_t n = 0; n < bytes; ++n) changed += run.host()[n] != byte_at(n) ? 1 : 0;
  return changed;
}

}  // namespace

void check_transfers(const Place& place, Report& report) {
  for (const HostMemory memory : {HostMemory::kPageable, HostMemory::kPinned}) {
    const std::string kind = memory == HostMemory::kPinned ? "pinned" : "pageable";
    for (const std::size_t bytes : place.transfer_sizes()) {
      const auto run = place.transfers(bytes, memory);
      const std::string of = "/" + kind + "/bytes:" + std::to_string(bytes);
      const std::size_t changed = changed_bytes(*run, bytes);
      report.check("transfer" + of, changed == 0, static_cast<double>(changed));
    }
  }
}

}  // namespace prl::gpu
