// The copies that this process makes between the host and a GPU, for the run's communication table.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace prl {

// The order is that of the table's purposes (parallel/transport/communication.hpp).
enum class CopyPurpose : std::uint8_t { kWeights, kTrajectories, kGradients, kControl };

struct DeviceCopies {
  std::uint64_t bytes = 0;
  std::uint64_t copies = 0;
  double seconds = 0.0;
};
using CopiesByPurpose = std::array<DeviceCopies, 4>;

// Counts copies that the calling thread has just finished. Their seconds become transfers in its account of time.
void note_device_copies(CopyPurpose purpose, const DeviceCopies& copies);
using CopyListener = void (*)(CopyPurpose, const DeviceCopies&);

// Returns what all threads have noted since the last call.
CopiesByPurpose take_device_copies();

}  // namespace prl
