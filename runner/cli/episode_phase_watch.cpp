#include "runner/cli/episode_phase_watch.hpp"

#include <fmt/format.h>

#include <utility>

#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

// With fewer environments than this, episodes end together by chance.
constexpr int kFewestInPhase = 4;
constexpr double kShareInPhase = 0.9;
constexpr long kFewestRoundsOfEpisode = 4;

// Asynchronous workers drift apart, and each keeps only its own environments in phase.
int groups_in_phase(const RunConfiguration& c) { return mode_of(c).asynchronous ? c.workers : 1; }

// Episodes of nearly equal length may end in two rollouts, but so do those of few environments by chance.
int most_rounds_with_ends(const RunConfiguration& c) {
  const int groups = groups_in_phase(c);
  return c.environments >= 2 * kFewestInPhase * groups ? 2 * groups : groups;
}

int laps_to_watch(const RunConfiguration& c) {
  // A table does not forget one part of an episode while it learns another.
  if (c.network.is_table()) return 0;
  if (c.checkpoint.resumed || c.environments < kFewestInPhase * groups_in_phase(c)) return 0;
  // Warm-up rounds are not counted, so the first lap then shows only the end of an episode.
  return c.warmup_rounds > 0 ? 2 : 1;
}

std::string remedy_for_phase(const RunConfiguration& c) {
  if (c.stagger_resets) {
    return fmt::format(
        "--stagger-resets spreads episodes over the time limit of {} steps, and these end long before it. Give their "
        "length as --max-episode-steps",
        environment_of(c).info().time_limit);
  }
  const std::string obstacle = why_not_staggered(c);
  if (obstacle.empty()) return "Give --stagger-resets true, or a larger --steps-per-round";
  return "Give a larger --steps-per-round. " + obstacle;
}

}  // namespace

EpisodePhaseWatch::EpisodePhaseWatch(const RunConfiguration& c) : configuration_(c), laps_to_watch_(laps_to_watch(c)) {}

std::optional<std::string> EpisodePhaseWatch::after_round(const TrainingResult& so_far) {
  const RunConfiguration& c = configuration_;
  // A replay buffer mixes the parts of episodes by itself.
  if (laps_to_watch_ == 0 || so_far.replay) return std::nullopt;
  const long round = so_far.counted_rounds();
  const double share_ended = static_cast<double>(so_far.episodes - episodes_before_lap_) / c.environments;
  const bool any_ended = so_far.episodes > episodes_seen_;
  episodes_seen_ = so_far.episodes;
  // A few episodes may end early, such as those that staggering has shortened.
  if (any_ended && share_ended > 1.0 - kShareInPhase) ++rounds_with_ends_;
  if (share_ended < kShareInPhase) return std::nullopt;

  const long rounds_with_ends = std::exchange(rounds_with_ends_, 0);
  long rounds_of_episode = round - round_before_lap_;
  // Staggered first episodes are not counted, so the first lap spans two episodes.
  if (c.stagger_resets && round_before_lap_ == 0) rounds_of_episode /= 2;
  --laps_to_watch_;
  round_before_lap_ = round;
  episodes_before_lap_ = so_far.episodes;

  const bool together = rounds_with_ends <= most_rounds_with_ends(c);
  if (!together || rounds_of_episode < kFewestRoundsOfEpisode * rounds_with_ends) return std::nullopt;
  laps_to_watch_ = 0;
  return fmt::format(
      "the episodes of {} environments end together, and last much longer than a rollout of {} steps. A rollout "
      "therefore shows the same part of every episode, which can harm learning. {}",
      c.environments / groups_in_phase(c), c.steps_per_environment(), remedy_for_phase(c));
}

}  // namespace prl
