// Returns of the training episodes that end in a run's segments, added up where the segments lie (device/platform/host_place.hpp,
// device/platform/cuda_place.cuh): a few numbers of each environment cross to the host, no rewards.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/rollouts/resident_rollouts.hpp"
#include "device/stepping/episode_sums.hpp"

namespace prl {

static_assert(sizeof(EpisodeSum) == EndedEpisodes::kBytesOfEnvironment);

template <typename Place>
class EpisodeTally {
 public:
  // Episodes whose return exceeds `solved_return` count as solved. If resets are staggered, first episodes are left out.
  EpisodeTally(std::size_t environments, std::optional<double> solved_return, bool staggered = false)
      : solved_return_(static_cast<float>(solved_return.value_or(std::numeric_limits<double>::infinity()))),
        sums_(environments) {
    if (!staggered) return;
    sums_.from_host(std::vector(environments, EpisodeSum{std::numeric_limits<float>::quiet_NaN()}).data());
  }

  // As ResidentRollouts::ended_episodes().
  EndedEpisodes take(const Place& place, const TimeMajorSegment& segment, std::span<double> running) {
    if (std::exchange(is_first_, false) && !running.empty()) continue_episodes(running);
    place.for_threads(segment.environments, EpisodeSums{segment, solved_return_, sums_.data()});
    const std::span<const EpisodeSum> sums(sums_.on_host(), area(segment.environments, 1));
    for (std::size_t i = 0; i < running.size(); ++i) running[i] = static_cast<double>(sums[i].running);
    EndedEpisodes ended;
    for (const EpisodeSum& sum : sums) {
      ended.return_sum += static_cast<double>(sum.finished);
      ended.count += sum.episodes;
      if (sum.solved_after == 0) continue;
      const long steps = static_cast<long>(sum.solved_after) * segment.environments;
      ended.steps_to_solved = std::min(ended.steps_to_solved.value_or(steps), steps);
    }
    return ended;
  }

 private:
  void continue_episodes(std::span<const double> running) {
    std::vector<EpisodeSum> sums(running.size());
    for (std::size_t i = 0; i < running.size(); ++i) sums[i].running = static_cast<float>(running[i]);
    sums_.from_host(sums.data());
  }

  float solved_return_;
  typename Place::template Buffer<EpisodeSum> sums_;
  bool is_first_ = true;
};

}  // namespace prl
