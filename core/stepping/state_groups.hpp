// The states of many environments, grouped by as many as a register has lanes, and the step of all of them.
//
//   member k of environment i:  [i / kGroup][k][i % kGroup]
//
// A step loads and stores whole registers at fixed distances from one address, and an episode that begins anew writes to
// cache lines beside each other.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "core/environment.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/lanes.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/rollouts/episode_end.hpp"

namespace prl {

template <Environment E>
class StateGroups {
 public:
  using Scalar = typename E::Scalar;
  using State = typename E::State;

  static constexpr std::size_t kGroup = kLaneCount;

  // All members are 0. Throws std::bad_alloc.
  explicit StateGroups(std::size_t count)
      : count_(count), members_((count + kGroup - 1) / kGroup * kGroup * E::kStateSize) {}

  // With the last group's lanes that no environment has.
  std::size_t padded_count() const { return members_.size() / E::kStateSize; }

  State state(std::size_t i) const {
    const Scalar* first = members_.data() + place(i);
    Members members;
    for (std::size_t k = 0; k < members.size(); ++k) members[k] = first[k * kGroup];
    return std::bit_cast<State>(members);
  }
  void set_state(std::size_t i, const State& state) {
    Scalar* first = members_.data() + place(i);
    const auto members = std::bit_cast<Members>(state);
    for (std::size_t k = 0; k < members.size(); ++k) first[k * kGroup] = members[k];
  }

  // Advances every environment by one step. `actions`: [count][kActionSize]. Writes rewards [padded_count()] and, where
  // environments terminate at all, kTerminated or 0 to `ends` [padded_count()]. Returns how many terminated, whose numbers
  // are then in `ended` [padded_count()], in order.
  int step(const float* actions, float* rewards, std::uint8_t* ends, std::int32_t* ended) {
    return count_ == 1 ? step_single(actions, rewards, ends, ended) : step_groups(actions, rewards, ends, ended);
  }

 private:
  using Members = std::array<Scalar, E::kStateSize>;

  static std::size_t place(std::size_t i) { return i + i / kGroup * (kGroup * (E::kStateSize - 1)); }

  PRL_OUT_OF_LINE int step_groups(const float* actions, float* rewards, std::uint8_t* ends, std::int32_t* ended) {
    const std::size_t whole = count_ / kGroup * kGroup;
    Scalar* const states = members_.data();
    GroupFlags terminated{};
    int listed = 0;
    for (std::size_t first = 0; first < whole; first += kGroup) {
      step_group(states + first * E::kStateSize, actions + first * E::kActionSize, rewards + first, terminated);
      listed += show_ends(first, terminated, ends, ended + listed);
    }
    if (whole < count_) {
      const std::size_t present = count_ - whole;
      const GroupActions last_actions = partial_actions(actions + whole * E::kActionSize, present);
      // In double precision the mathematical library is called for one environment after the other.
      const std::size_t lanes = sizeof(Scalar) == sizeof(float) ? kGroup : present;
      step_group(states + whole * E::kStateSize, last_actions.data(), rewards + whole, terminated, lanes);
      for (std::size_t i = 0; i < kGroup; ++i) terminated[i] = i < present ? terminated[i] : 0;
      listed += show_ends(whole, terminated, ends, ended + listed);
    }
    return listed;
  }

  using GroupActions = std::array<float, kGroup * E::kActionSize>;

  // Those of a group's first `present` environments, and 0 for lanes without one. A register at a time: what is written in
  // parts can't be read as a whole until it has left the core.
  static GroupActions partial_actions(const float* actions, std::size_t present) {
    const std::size_t values = present * E::kActionSize;
    GroupActions padded;
    for (std::size_t k = 0; k < padded.size(); k += kGroup) {
      const std::size_t from = std::min(k, values);
      const auto count = static_cast<int>(std::min(kGroup, values - from));
      Lanes::load_partial(actions + from, count).store(padded.data() + k);
    }
    return padded;
  }

  // The vectorised loop. Flags are as wide as the scalars in it: a byte among them would make the compiler step 64
  // environments at a time, or none.
  static void step_group(Scalar* states, const float* actions, float* rewards, GroupFlags& terminated,
                         std::size_t lanes = kGroup) {
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t i = 0; i < lanes; ++i) {
      Members members;
      for (std::size_t k = 0; k < members.size(); ++k) members[k] = states[k * kGroup + i];
      std::array<Scalar, E::kActionSize> action;
      for (std::size_t k = 0; k < action.size(); ++k) action[k] = static_cast<Scalar>(actions[i * action.size() + k]);
      State state = std::bit_cast<State>(members);
      const typename E::Outcome outcome = E::step(state, action.data());
      members = std::bit_cast<Members>(state);
      for (std::size_t k = 0; k < members.size(); ++k) states[k * kGroup + i] = members[k];
      rewards[i] = static_cast<float>(outcome.reward);
      terminated[i] = static_cast<std::int32_t>(outcome.terminated);
    }
  }

  static int show_ends(std::size_t first, const GroupFlags& terminated, std::uint8_t* ends, std::int32_t* ended) {
    static_assert(kTerminated == 1);
    if constexpr (!E::kTerminates) return 0;
    store_as_bytes(terminated, ends + first);
    return list_set_flags(terminated, static_cast<std::int32_t>(first), ended);
  }

  int step_single(const float* actions, float* rewards, std::uint8_t* ends, std::int32_t* ended) {
    std::array<Scalar, E::kActionSize> action;
    for (std::size_t k = 0; k < action.size(); ++k) action[k] = static_cast<Scalar>(actions[k]);
    State now = state(0);
    const typename E::Outcome outcome = E::step(now, action.data());
    set_state(0, now);
    rewards[0] = static_cast<float>(outcome.reward);
    if constexpr (E::kTerminates) ends[0] = outcome.terminated ? kTerminated : std::uint8_t{0};
    ended[0] = 0;
    return static_cast<int>(outcome.terminated);
  }

  std::size_t count_;
  AlignedBuffer<Scalar> members_;
};

}  // namespace prl
