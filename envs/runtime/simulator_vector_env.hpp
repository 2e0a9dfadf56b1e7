// A Simulator behind the interface of VectorEnv (core/stepping/vector_env.hpp), so that the same actors drive both.
//
// Environment i is seeded once, from (seed, purpose, first + i, steps so far), and again only by restart(). Its episodes
// therefore do not depend on which worker holds it.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/actor_setting.hpp"
#include "core/numerics/random.hpp"
#include "core/simulator.hpp"
#include "envs/runtime/environment_warnings.hpp"

namespace prl {

struct SimulatorEnvSetting {
  int observation_size = 0;
  int action_size = 0;
  bool images = false;  // observations are bytes alone, which need no check
  int time_limit = 0;   // 0: none is imposed
  int episodes = 0;     // after this many an environment idles until restart(); 0: never
  std::uint64_t seed = 0;
  RandomPurpose purpose = RandomPurpose::kReset;
  // Points to the flag that ends waits. The owner may exchange the flag between calls.
  const std::atomic<bool>* const* stop = nullptr;
  EnvironmentWarnings* warnings = nullptr;  // null: any finite value passes in silence
  int image_words = 0;                      // words of pixels at the start of an observation, which need no check
  int declared_limit = 0;                   // the time limit, whoever imposes it
};

// Every method that resets or steps throws as Simulator::run() does.
class SimulatorVectorEnv {
 public:
  // Resets the first `count` environments of `simulator`, which are [first, first + count) of the run. The rest idle.
  SimulatorVectorEnv(std::shared_ptr<Simulator> simulator, const SimulatorEnvSetting& setting, int first, int count);

  int count() const { return static_cast<int>(episodes_.size()); }
  void restart(std::uint64_t steps);
  // Shortens the episodes that have just begun, and those that a later restart() begins.
  void stagger_resets();
  // Does nothing: only seeds depend on the run's step count, and restart() is given that.
  void continue_at(std::uint64_t /*steps*/) {}

  void observe(float* rows) const;
  void step(const float* actions);
  const float* rewards() const { return arrays_.rewards; }
  const std::uint8_t* ends() const { return arrays_.ends; }
  const float* observations() const { return arrays_.observations; }
  const float* final_observations() const { return arrays_.final_observations; }
  int finished() const { return finished_; }
  // Whether the imposed time limit has ended an episode.
  bool reached_time_limit() const { return reached_time_limit_; }

  // Calls Simulator::act_inside() for rollouts of `steps` steps.
  void act_inside(std::unique_ptr<ActingPolicy>& policy, const ActorSetting& actor, int steps);

  // keep() writes this many bytes, the episode's length and the observation, and then the simulator's own state.
  static int own_state_bytes(int observation_size);
  void keep(int i, std::byte* to) const;
  void restore(int i, const std::byte* from);

 private:
  struct Episodes {
    std::int64_t elapsed = 0;  // steps of the current episode
    std::int64_t finished = 0;
  };

  void check_observation(const float* rows, int i, const char* what) const;
  void check_reward(int i) const;
  SimulatorCommand next_command(const Episodes& episodes) const;

  std::shared_ptr<Simulator> simulator_;
  SimulatorArrays arrays_;
  SimulatorEnvSetting setting_;
  int first_;
  std::vector<Episodes> episodes_;
  int staggered_limit_ = 0;
  int finished_ = 0;
  bool reached_time_limit_ = false;
};

}  // namespace prl
