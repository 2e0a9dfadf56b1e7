#include "experiments/gpu/transfer_rows.hpp"

#include <cstddef>
#include <string>
#include <vector>

#include "device/platform/transfer_run.hpp"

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

void time_transfers(const Place& place, Report& report) {
  // From a flag's size to a segment's: 2^28 bytes are 128 steps of 57,000 environments of CartPole-v1.
  const std::vector<std::size_t> sizes =
      place.host ? std::vector<std::size_t>{4096}
                 : std::vector<std::size_t>{std::size_t{1} << 10, std::size_t{1} << 14, std::size_t{1} << 18,
                                            std::size_t{1} << 22, std::size_t{1} << 26, std::size_t{1} << 28};
  for (const HostMemory memory : {HostMemory::kPageable, HostMemory::kPinned}) {
    const std::string kind = memory == HostMemory::kPinned ? "pinned" : "pageable";
    for (const std::size_t bytes : sizes) {
      const auto run = place.host ? transfers_on_host(bytes, memory) : transfers_on_device(bytes, memory);
      const std::string of = "/" + kind + "/bytes:" + std::to_string(bytes);
      const std::size_t changed = changed_bytes(*run, bytes);
      report.check("transfer" + of, changed == 0, static_cast<double>(changed));
      report.time("transfer_to_device" + of, median_of(9, [&] { return run->to_device(); }), "bytes/s",
                  static_cast<double>(bytes));
      report.time("transfer_to_host" + of, median_of(9, [&] { return run->to_host(); }), "bytes/s",
                  static_cast<double>(bytes));
    }
  }
}

}  // namespace prl::gpu
