// The run-time environment interface: a batch of environments whose sizes are known only when the program runs.
//
// A back end (MuJoCo, the bridge to Python) implements Simulator and nothing else. envs/runtime/ turns it into the actors
// and evaluations that every parallel mode uses. Environments known at compile time have a vectorised path of their own
// (core/environment.hpp).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <stdexcept>

#include "core/acting_policy.hpp"
#include "core/stepping/staggered_resets.hpp"

namespace prl {

// What one environment of a batch does next. python/prl/env_host/shared_batch.py has the same numbers.
enum class SimulatorCommand : std::uint8_t {
  kIdle = 0,
  kReset = 1,     // seed its random numbers and start an episode
  kStep = 2,      // step; if the episode ends, start the next one without a new seed
  kLastStep = 3,  // the same, and the episode is truncated
};

// The command for a step after `elapsed` steps of an episode. A time limit of 0 is none.
inline SimulatorCommand step_command(std::int64_t elapsed, int time_limit) {
  return elapsed + 1 == time_limit ? SimulatorCommand::kLastStep : SimulatorCommand::kStep;
}

// The initial step count of an environment's first episode. `staggered_limit` is the time limit that resets are
// staggered over, or 0. Without an imposed time limit the count is negative, so step_command() truncates only this one.
inline std::int64_t first_elapsed(int environment, int time_limit, int staggered_limit) {
  if (staggered_limit == 0) return 0;
  const int length = staggered_limit - stagger_offset(static_cast<std::uint32_t>(environment), staggered_limit);
  return time_limit - length;
}

// The arrays of a batch, one row an environment. They live as long as the simulator.
struct SimulatorArrays {
  // Written by the caller.
  SimulatorCommand* commands = nullptr;
  std::uint64_t* seeds = nullptr;  // read by kReset
  float* actions = nullptr;        // [count][action_size]; discrete ones count from 0, continuous ones are unclipped
  // Written by the simulator. Rows of idle environments stay as they are.
  float* observations = nullptr;        // [count][observation_size]; after an episode's end, the next one's first
  float* final_observations = nullptr;  // [count][observation_size]; valid where an episode ended
  float* rewards = nullptr;
  std::uint8_t* ends = nullptr;  // core/rollouts/episode_end.hpp
  double* infos =
      nullptr;  // [count][EnvironmentInfo::info_keys] from the last episode's last step; NaN for a missing key
};

// An environment raised an error, broke its contract or hung. what() names the cause and may have several lines.
class EnvironmentError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;

  // A constructor failed, perhaps only because its factory counts instances from 0 and was given numbers from 1.
  bool may_count_from_zero = false;
};

// The process that held the environments died. Unlike other errors, this may well not happen again.
class EnvironmentCrashed : public EnvironmentError {
 public:
  using EnvironmentError::EnvironmentError;
};

// The run was stopped while it started up or waited for an environment.
class EnvironmentStopped : public std::exception {
 public:
  const char* what() const noexcept override { return "the run was stopped"; }
};

// What a simulator in another process must know to choose an actor's actions there.
struct InsideActing {
  const NetworkLayout* layout = nullptr;
  const ExplorationSetting* exploration = nullptr;
  std::uint64_t seed = 0;
  int first = 0;       // the run's index of the simulator's first environment
  int steps = 0;       // steps per rollout
  int time_limit = 0;  // the limit that the caller imposes, or 0
  const std::atomic<bool>* const* stop = nullptr;
  int staggered_limit = 0;  // see first_elapsed()
};

class Simulator {
 public:
  virtual ~Simulator() = default;

  virtual int count() const = 0;
  virtual SimulatorArrays arrays() = 0;

  // Carries out every environment's command. Does not allocate. Throws EnvironmentError or EnvironmentStopped, after which
  // the simulator can only be destroyed.
  virtual void run(const std::atomic<bool>& stop) = 0;

  // May replace `policy` by one with the same results that saves round trips. From then on every step must be of all
  // environments, with that policy's actions. Call it once, before the first step. Throws as run() does.
  virtual void act_inside(std::unique_ptr<ActingPolicy>& /*policy*/, const InsideActing& /*how*/) {}

  // Lets a simulator that has an interpreter load the network's module too. Call it once, after the first reset. Throws
  // ModuleError or EnvironmentStopped.
  virtual void host_module(const NetworkSpec& /*network*/) {}
  // The calling thread's passes of that module are then made in that interpreter.
  virtual void lend_interpreter() {}

  // Saves the state of environment i, random numbers included. Only simulators that declare a state size support it.
  virtual void save(int /*i*/, std::byte* /*to*/) const {
    throw std::logic_error("this simulator cannot save its state");
  }
  virtual void restore(int /*i*/, const std::byte* /*from*/) {
    throw std::logic_error("this simulator cannot restore its state");
  }
};

}  // namespace prl
