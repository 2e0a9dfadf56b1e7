// What all modes share. In a round, the workers collect a rollout with the same weights, and then one learner updates
// the weights while the workers wait. A mode only decides where the workers run, and how the data gets there.
#pragma once

#include <chrono>
#include <ctime>
#include <functional>
#include <thread>

#include "ppo.hpp"

struct Round {
  std::span<const Step> rollout;
  std::span<const float> weights;  // after the update
  double collecting_seconds;       // with the wait for the slowest worker
  double communicating_seconds;
  double learning_seconds;
};

struct Settings {
  int workers = 1;
  int rounds = 30;
  int seed = 1;
  double step_seconds = 0.0;      // each step sleeps this long, as if it waited for a slow simulator
  double step_cpu_seconds = 0.0;  // each step computes this long, as a physics engine would
  bool learns_on_gpu = false;
  std::function<void(const Round&)> after_round;
};

inline double now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

// Keeps the core busy. The clock counts only this thread's CPU time, so workers that share a core gain nothing.
inline void compute_for(double seconds) {
  if (seconds <= 0.0) return;
  const auto cpu_seconds = [] {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + 1e-9 * static_cast<double>(time.tv_nsec);
  };
  const double end = cpu_seconds() + seconds;
  while (cpu_seconds() < end) {
  }
}

inline int first_environment(int worker, int workers) { return worker * kEnvironments / workers; }

// A worker has some of the environments. The result does not depend on which, for two reasons. Each environment has its
// own random generator. Each also has its own forward pass, since a batch's size would change how LibTorch rounds.
class Worker {
 public:
  Worker(const Settings& settings, int index)
      : first_(first_environment(index, settings.workers)),
        step_cost_(settings.step_seconds),
        step_cpu_seconds_(settings.step_cpu_seconds) {
    for (int number = first_; number < first_environment(index + 1, settings.workers); ++number) {
      std::seed_seq seeds{settings.seed, number};
      Environment& environment = environments_.emplace_back(Environment{Pendulum(), std::mt19937(seeds)});
      environment.pendulum.reset(environment.generator);
    }
  }

  // Fills this worker's part of the rollout, and returns that part.
  std::span<Step> collect(std::span<const float> weights, std::span<Step> rollout) {
    policy_.load(weights);
    const auto first_step = static_cast<std::size_t>(first_) * kRolloutSteps;
    const std::span<Step> part = rollout.subspan(first_step, environments_.size() * kRolloutSteps);
    for (std::size_t index = 0; index < part.size(); ++index) {
      auto& [pendulum, generator] = environments_[index / kRolloutSteps];
      Step& step = part[index];
      step.observation = pendulum.observe();
      step.action = policy_.act(step.observation, std::normal_distribution<float>()(generator));
      step.reward = pendulum.step(step.action);
      step.next_observation = pendulum.observe();
      step.is_last = pendulum.is_out_of_time() ? 1 : 0;
      if (pendulum.is_out_of_time()) pendulum.reset(generator);
      std::this_thread::sleep_for(step_cost_);
      compute_for(step_cpu_seconds_);
    }
    return part;
  }

 private:
  struct Environment {
    Pendulum pendulum;
    std::mt19937 generator;
  };

  int first_;
  std::chrono::duration<double> step_cost_;
  double step_cpu_seconds_;
  std::vector<Environment> environments_;
  Policy policy_;
};

// A mode's function that has the workers fill the rollout. It returns the seconds in which it moved data.
using Collect = std::function<double(std::span<float> weights, std::span<Step> rollout)>;

inline void train(const Settings& settings, const Collect& collect) {
  Learner learner(settings.seed, settings.learns_on_gpu);
  std::vector<float> weights = learner.weights();
  std::vector<Step> rollout(kRoundSteps);
  for (int round = 0; round < settings.rounds; ++round) {
    const double begin = now();
    const double communicating = collect(weights, rollout);
    const double collected = now();
    learner.update(rollout);
    weights = learner.weights();
    settings.after_round({rollout, weights, collected - begin - communicating, communicating, now() - collected});
  }
}

// Each mode has a file of its own.
void train_serially(const Settings& settings);
void train_with_threads(const Settings& settings);
void train_with_processes(const Settings& settings);
void train_with_mpi(const Settings& settings);
