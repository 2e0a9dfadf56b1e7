#include "algorithms/replay/frame_store.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <limits>
#include <new>
#include <string_view>

namespace prl {
namespace {

constexpr std::uint32_t kNoPlane = std::numeric_limits<std::uint32_t>::max();
constexpr std::size_t kMostRecent = 16'384;
constexpr std::size_t kHashes = 4 * kMostRecent;

std::size_t recent_planes(const ImageShape& image, int capacity) {
  return std::min(kMostRecent, 2 * area(capacity, image.channels()));
}

// The ring has extra room for the recent planes and one transition's, so a transition never overwrites its own planes.
std::size_t ring_planes(const ImageShape& image, int capacity) {
  const std::size_t fresh = area(capacity, image.channels() / image.stack);
  return fresh + fresh / 16 + recent_planes(image, capacity) + area(2, image.channels());
}

}  // namespace

double FrameStore::bytes_for(const ImageShape& image, int capacity) {
  const auto plane = static_cast<double>(area(image.height(), image.width()) + sizeof(std::uint64_t));
  return plane * static_cast<double>(ring_planes(image, capacity)) +
         2.0 * sizeof(std::uint32_t) * static_cast<double>(area(capacity, image.channels()));
}

FrameStore::FrameStore(const ImageShape& image, int capacity)
    : pixels_("image", {image.channels(), image.height(), image.width()}, 0, 0),
      plane_bytes_(area(image.height(), image.width())),
      channels_(area(image.channels(), 1)),
      recent_(recent_planes(image, capacity)),
      ring_planes_(ring_planes(image, capacity)),
      ring_(ring_planes_ < kNoPlane ? static_cast<std::uint8_t*>(std::calloc(ring_planes_, plane_bytes_)) : nullptr),
      by_hash_(kHashes) {
  if (ring_ == nullptr) throw std::bad_alloc();
  last_users_.resize(ring_planes_);
  places_.resize(area(capacity, 2) * channels_);
}

std::uint32_t FrameStore::find_or_store(const std::uint8_t* plane) {
  const std::string_view bytes(reinterpret_cast<const char*>(plane), plane_bytes_);
  std::uint64_t& number = by_hash_[std::hash<std::string_view>()(bytes) % kHashes];
  const bool known = number > 0 && counts_.planes - number < recent_ &&
                     std::memcmp(plane_at((number - 1) % ring_planes_), plane, plane_bytes_) == 0;
  if (!known) number = ++counts_.planes;
  const std::size_t place = (number - 1) % ring_planes_;
  if (!known) {
    counts_.lost = std::max(counts_.lost, last_users_[place]);
    std::memcpy(plane_at(place), plane, plane_bytes_);
  }
  last_users_[place] = counts_.transitions;
  return static_cast<std::uint32_t>(place);
}

std::uint64_t FrameStore::add(int slot, const Transition& transition) {
  ++counts_.transitions;
  std::uint32_t* place = places_.data() + area(slot, 2) * channels_;
  for (const float* image : {transition.observation, transition.next_observation}) {
    for (std::size_t c = 0; c < channels_; ++c) {
      *place++ = image != nullptr ? find_or_store(pixels_.of(image) + c * plane_bytes_) : kNoPlane;
    }
  }
  return counts_.transitions - counts_.lost;
}

void FrameStore::gather(int slot, float* observation, float* next_observation) const {
  const std::uint32_t* place = places_.data() + area(slot, 2) * channels_;
  for (float* image : {observation, next_observation}) {
    for (std::size_t c = 0; c < channels_; ++c, ++place) {
      std::uint8_t* to = pixels_.of(image) + c * plane_bytes_;
      if (*place == kNoPlane) {
        std::memset(to, 0, plane_bytes_);
      } else {
        std::memcpy(to, plane_at(*place), plane_bytes_);
      }
    }
  }
}

void FrameStore::add_state(RunState& state, const std::string& owner) {
  state.add(owner + ", planes", std::span(ring_.get(), ring_planes_ * plane_bytes_));
  state.add(owner + ", last users", std::span(last_users_));
  state.add(owner + ", planes by hash", std::span(by_hash_));
  state.add(owner + ", places", std::span(places_));
  state.add_value(owner + ", plane counts", counts_);
}

}  // namespace prl
