#include "parallel/collect/taken_steps.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace prl {
namespace {

// Calls visit(start, bytes) for the first `steps` rows of each field of block i that has one a step.
template <typename Visit>
void for_step_fields(const SegmentView& part, int i, std::size_t steps, const Visit& visit) {
  for (const Field& field : part.layout().fields()) {
    if (field.rows == Rows::kEveryStep) visit(part.block(i) + field.offset, steps * field.stride);
  }
}

std::size_t message_bytes(const SegmentLayout& layout, int steps) {
  std::size_t bytes = sizeof(std::uint32_t);
  for (const Field& field : layout.fields())
    bytes += field.rows == Rows::kEveryStep ? area(steps, 1) * field.stride : 0;
  return bytes;
}

}  // namespace

std::size_t crossing_bytes(const SegmentView& part) {
  if (!part.layout().whole_episodes) return part.size_bytes();
  std::size_t bytes = 0;
  for (int i = 0; i < part.count(); ++i) {
    bytes += message_bytes(part.layout(), present_steps(part.trajectory(i).ends, part.layout().steps));
  }
  return bytes;
}

std::size_t most_crossing_bytes(const SegmentView& part) {
  if (!part.layout().whole_episodes) return part.size_bytes();
  return static_cast<std::size_t>(part.count()) * message_bytes(part.layout(), part.layout().steps);
}

std::size_t pack_taken_steps(const SegmentView& part, std::span<std::byte> to) {
  std::byte* next = to.data();
  for (int i = 0; i < part.count(); ++i) {
    const TrajectoryView block = part.trajectory(i);
    const auto steps = static_cast<std::uint32_t>(present_steps(block.ends, part.layout().steps));
    std::memcpy(next, &steps, sizeof(steps));
    next += sizeof(steps);
    for_step_fields(part, i, steps,
                    [&next](const std::byte* rows, std::size_t bytes) { next = std::copy_n(rows, bytes, next); });
  }
  return static_cast<std::size_t>(next - to.data());
}

void unpack_taken_steps(std::span<const std::byte> from, const SegmentView& part) {
  const std::byte* next = from.data();
  for (int i = 0; i < part.count(); ++i) {
    const TrajectoryView block = part.trajectory(i);
    std::uint32_t steps = 0;
    std::memcpy(&steps, next, sizeof(steps));
    next += sizeof(steps);
    for_step_fields(part, i, steps, [&next](std::byte* rows, std::size_t bytes) {
      std::copy_n(next, bytes, rows);
      next += bytes;
    });
    std::fill(block.ends + steps, block.ends + part.layout().steps, kAbsent);
  }
}

}  // namespace prl
