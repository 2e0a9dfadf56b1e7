#include "core/accounting/device_copies.hpp"

#include <mutex>
#include <utility>

#include "core/accounting/time_account.hpp"

namespace prl {
namespace {

std::mutex noted_copies_mutex;
CopiesByPurpose noted_copies;

}  // namespace

void note_device_copies(CopyPurpose purpose, const DeviceCopies& copies) {
  reassign_last(TimePart::kTransfer, copies.seconds);
  const std::lock_guard lock(noted_copies_mutex);
  DeviceCopies& sum = noted_copies.at(static_cast<std::size_t>(purpose));
  sum.bytes += copies.bytes;
  sum.copies += copies.copies;
  sum.seconds += copies.seconds;
}

CopiesByPurpose take_device_copies() {
  const std::lock_guard lock(noted_copies_mutex);
  return std::exchange(noted_copies, {});
}

}  // namespace prl
