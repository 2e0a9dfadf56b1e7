// Bytes from the host's memory to the device's and back.
#pragma once

#include <cstddef>
#include <memory>

namespace prl {

// Pageable memory is any; pinned memory is the driver's, which a device reads and writes itself.
enum class HostMemory { kPageable, kPinned };

// A buffer on each side, of the same size.
class TransferRun {
 public:
  virtual ~TransferRun() = default;

  // The host's buffer.
  virtual std::byte* host() = 0;

  // Copies all of it over. Return the seconds that a program waits for it. Throw DeviceError.
  virtual double to_device() = 0;
  virtual double to_host() = 0;
};

// Throws DeviceError where there is no device or too little memory. On the host both buffers are its own.
std::unique_ptr<TransferRun> transfers_on_device(std::size_t bytes, HostMemory memory);
std::unique_ptr<TransferRun> transfers_on_host(std::size_t bytes, HostMemory memory);

}  // namespace prl
