// The images of a replay's transitions, with each plane of height * width bytes stored once.
//
// A transition of Atari has eight planes, and seven of them came with the transitions before it. A plane is looked up by
// its content among those that were stored lately. That needs no knowledge of episodes, n-step returns, padding, or the
// order in which environments deliver.
//
// Planes lie in a ring with room for one new frame a transition and a sixteenth more. If more than that is new, as with
// very short episodes, the oldest transitions are lost before the replay is full. No transition is ever read in part.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "algorithms/replay/transition.hpp"
#include "core/rollouts/image_shape.hpp"
#include "core/run_state.hpp"

namespace prl {

class FrameStore {
 public:
  // The ring takes physical memory only as it fills. Throws std::bad_alloc.
  FrameStore(const ImageShape& image, int capacity);

  static double bytes_for(const ImageShape& image, int capacity);

  // Stores both observations for `slot`. Returns how many of the newest transitions are whole, this one included.
  std::uint64_t add(int slot, const Transition& transition);
  // Copies both observations of `slot` out. A next observation that was null is filled with zeros.
  void gather(int slot, float* observation, float* next_observation) const;

  std::uint64_t planes_written() const { return counts_.planes; }
  void add_state(RunState& state, const std::string& owner);

 private:
  struct Counts {
    std::uint64_t planes = 0;
    std::uint64_t transitions = 0;
    std::uint64_t lost = 0;  // transitions up to this one may lack a plane
  };
  struct Free {
    void operator()(std::uint8_t* memory) const { std::free(memory); }
  };

  // Stores the plane unless a recent one is equal, and returns its index in the ring.
  std::uint32_t find_or_store(const std::uint8_t* plane);
  std::uint8_t* plane_at(std::size_t place) const { return ring_.get() + place * plane_bytes_; }

  TypedField<std::uint8_t> pixels_;
  std::size_t plane_bytes_;
  std::size_t channels_;
  std::size_t recent_;  // how many of the newest planes may be shared
  std::size_t ring_planes_;
  std::unique_ptr<std::uint8_t, Free> ring_;
  // For each index of the ring, the last transition that uses its plane, counted from 1.
  std::vector<std::uint64_t> last_users_;
  std::vector<std::uint64_t> by_hash_;  // the last plane with that hash, counted from 1
  std::vector<std::uint32_t> places_;   // [capacity][2][channels]
  Counts counts_;
};

}  // namespace prl
