#include "envs/runtime/simulator_vector_env.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include "core/numerics/aligned_buffer.hpp"
#include "core/rollouts/episode_end.hpp"

namespace prl {
namespace {

void require_finite(const float* rows, int i, int size, const char* what) {
  const float* row = rows + area(i, size);
  const float* bad = std::find_if(row, row + size, [](float value) { return !std::isfinite(value); });
  if (bad == row + size) return;
  throw EnvironmentError(fmt::format("{} that is {}{}: every value must be a finite float32", what,
                                     std::isnan(*bad) ? "NaN" : "infinite",
                                     size > 1 ? fmt::format(" at index {}", bad - row) : ""));
}

// Losses and running variances hold squares, and sums of these no longer fit a float32.
constexpr float kOverflowingValue = 1e17F;

bool is_usable(float value) { return std::abs(value) <= kOverflowingValue; }

void warn_of_overflow(EnvironmentWarnings* warnings, const char* what, float value) {
  if (warnings == nullptr) return;
  warnings->raise(
      WarningKind::kOverflow,
      fmt::format("the environment returned {} of {:.3g}, whose square is too large for float32: clip it in "
                  "the environment",
                  what, value));
}

constexpr const char* kOfReset = "reset() returned an observation";
constexpr const char* kOfStep = "step() returned an observation";

}  // namespace

SimulatorVectorEnv::SimulatorVectorEnv(std::shared_ptr<Simulator> simulator, const SimulatorEnvSetting& setting,
                                       int first, int count)
    : simulator_(std::move(simulator)),
      arrays_(simulator_->arrays()),
      setting_(setting),
      first_(first),
      episodes_(static_cast<std::size_t>(count)) {
  std::fill_n(arrays_.commands, simulator_->count(), SimulatorCommand::kIdle);
  restart(0);
}

void SimulatorVectorEnv::restart(std::uint64_t steps) {
  for (int i = 0; i < count(); ++i) {
    Rng rng(setting_.seed, setting_.purpose, static_cast<std::uint32_t>(first_ + i), steps);
    const std::uint64_t high = rng.next_word();
    arrays_.seeds[i] = high << 32U | rng.next_word();
    arrays_.commands[i] = SimulatorCommand::kReset;
    arrays_.ends[i] = 0;
  }
  std::fill(episodes_.begin(), episodes_.end(), Episodes{});
  if (staggered_limit_ > 0) stagger_resets();
  finished_ = 0;
  simulator_->run(**setting_.stop);
  for (int i = 0; i < count(); ++i) check_observation(arrays_.observations, i, kOfReset);
}

void SimulatorVectorEnv::stagger_resets() {
  staggered_limit_ = setting_.declared_limit;
  for (int i = 0; i < count(); ++i) {
    episodes_[static_cast<std::size_t>(i)].elapsed = first_elapsed(first_ + i, setting_.time_limit, staggered_limit_);
  }
}

void SimulatorVectorEnv::check_observation(const float* rows, int i, const char* what) const {
  if (setting_.images) return;
  const int size = setting_.observation_size - setting_.image_words;
  const float* row = rows + area(i, setting_.observation_size) + setting_.image_words;
  const float* const unusable = std::find_if_not(row, row + size, is_usable);
  if (unusable == row + size) return;
  require_finite(row, 0, size, what);
  warn_of_overflow(setting_.warnings, "an observation", *unusable);
}

void SimulatorVectorEnv::check_reward(int i) const {
  if (is_usable(arrays_.rewards[i])) return;
  require_finite(arrays_.rewards, i, 1, "step() returned a reward");
  warn_of_overflow(setting_.warnings, "a reward", arrays_.rewards[i]);
}

void SimulatorVectorEnv::observe(float* rows) const {
  std::copy_n(arrays_.observations, area(count(), setting_.observation_size), rows);
}

SimulatorCommand SimulatorVectorEnv::next_command(const Episodes& episodes) const {
  if (setting_.episodes > 0 && episodes.finished == setting_.episodes) return SimulatorCommand::kIdle;
  return step_command(episodes.elapsed, setting_.time_limit);
}

void SimulatorVectorEnv::step(const float* actions) {
  std::copy_n(actions, area(count(), setting_.action_size), arrays_.actions);
  for (std::size_t i = 0; i < episodes_.size(); ++i) arrays_.commands[i] = next_command(episodes_[i]);
  simulator_->run(**setting_.stop);
  finished_ = 0;
  for (int i = 0; i < count(); ++i) {
    if (arrays_.commands[i] == SimulatorCommand::kIdle) continue;
    if (arrays_.commands[i] == SimulatorCommand::kLastStep) reached_time_limit_ = true;
    const bool ended = ends_the_game(arrays_.ends[i]);
    // Nothing is learned from a terminal observation, so it need not be finite. A huge one still gets its warning.
    const float* last = arrays_.final_observations + area(i, setting_.observation_size);
    const auto is_finite = [](float value) { return std::isfinite(value); };
    if (arrays_.ends[i] == kTruncated || (ended && std::all_of(last, last + setting_.observation_size, is_finite))) {
      check_observation(arrays_.final_observations, i, kOfStep);
    }
    check_observation(arrays_.observations, i, ended ? kOfReset : kOfStep);
    check_reward(i);
    Episodes& episodes = episodes_[static_cast<std::size_t>(i)];
    ++episodes.elapsed;
    if (!ended) continue;
    episodes = {0, episodes.finished + 1};
    ++finished_;
  }
}

void SimulatorVectorEnv::act_inside(std::unique_ptr<ActingPolicy>& policy, const ActorSetting& actor, int steps) {
  simulator_->act_inside(policy, {&actor.layout, &actor.exploration, actor.seed, first_, steps, setting_.time_limit,
                                  setting_.stop, staggered_limit_});
}

int SimulatorVectorEnv::own_state_bytes(int observation_size) {
  return static_cast<int>(sizeof(std::int64_t) + area(observation_size, sizeof(float)));
}

void SimulatorVectorEnv::keep(int i, std::byte* to) const {
  const int size = setting_.observation_size;
  std::memcpy(to, &episodes_[static_cast<std::size_t>(i)].elapsed, sizeof(std::int64_t));
  std::memcpy(to + sizeof(std::int64_t), arrays_.observations + area(i, size), area(size, sizeof(float)));
  simulator_->save(i, to + own_state_bytes(size));
}

void SimulatorVectorEnv::restore(int i, const std::byte* from) {
  const int size = setting_.observation_size;
  std::memcpy(&episodes_[static_cast<std::size_t>(i)].elapsed, from, sizeof(std::int64_t));
  std::memcpy(arrays_.observations + area(i, size), from + sizeof(std::int64_t), area(size, sizeof(float)));
  simulator_->restore(i, from + own_state_bytes(size));
}

}  // namespace prl
