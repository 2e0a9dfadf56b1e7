// The kernels of `prl train --collect gpu` for Q-learning and SARSA. Each thread makes one update of a shared table:
//
//   Q(s, a) <- (1 - alpha) Q(s, a) + alpha (r + gamma b),    b as in algorithms/tabular/tabular_update.hpp
//
// The transition is the next step of the thread's epsilon-greedy agent, a sample of the model, or a sample of a pool
// (document D1, section 4.2). Values are doubles and the random streams are the CPU's, so threads that run one after
// the other repeat the serial run. Concurrent threads may read old values, which Q-learning tolerates: Tsitsiklis,
// "Asynchronous stochastic approximation and Q-learning" (Machine Learning 16, 1994), theorem 4.
//
// Deviation: a step size n^-power is computed in single precision, since a device's pow() rounds unlike the host's.
//
// `Cells` has load(cell), move(cell, target, alpha), and count(visits), which returns the incremented count.
#pragma once

#include <cstdint>
#include <span>

#include "algorithms/tabular/tabular_agent.hpp"
#include "algorithms/tabular/transition_source.hpp"
#include "core/numerics/float_math.hpp"
#include "device/learning/table_model.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

enum class TableKernel : std::uint8_t { kQLearningAgents, kSarsaAgents, kModel, kPool };

struct TableTrainingSetting {
  TableKernel kernel = TableKernel::kQLearningAgents;
  std::uint32_t threads = 1;  // the agents, or the samples of one launch
  BootstrapSetting bootstrap;
  double constant_step = 1.0;  // the step size where step_power is 0
  float step_power = 0.0F;
  EpsilonSchedule epsilon;
  WalkSetting walk;
  std::uint64_t seed = 1;

  bool has_agents() const { return kernel == TableKernel::kQLearningAgents || kernel == TableKernel::kSarsaAgents; }
};

// What an agent keeps between launches. Checkpoints store these bytes.
struct DeviceAgent {
  std::uint64_t steps = 0;
  std::uint64_t choices = 0;
  std::int64_t episode_steps = 0;
  std::int32_t state = 0;
  std::int32_t action = 0;  // the one that it takes next

  friend bool operator==(const DeviceAgent&, const DeviceAgent&) = default;
};

// The body of a launch that makes the steps [first_step, first_step + steps). They must not outnumber the agents.
template <typename Cells>
struct TableSteps {
  TableTrainingSetting setting;
  TableModel model;
  std::span<const TabularTransition> pool;
  std::span<double> q;              // [states, actions]
  std::uint32_t* visits = nullptr;  // [states, actions]
  DeviceAgent* agents = nullptr;    // [setting.threads]
  std::uint64_t first_step = 0;
  std::int64_t steps = 0;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    if (index.global() >= steps) return;
    const std::uint64_t step = first_step + static_cast<std::uint64_t>(index.global());
    if (setting.kernel == TableKernel::kModel) {
      learn_off_policy(ModelSource<TableModel>(model, setting.seed)(step));
    } else if (setting.kernel == TableKernel::kPool) {
      learn_off_policy(PoolSource(pool, setting.seed)(step));
    } else {
      step_agent(static_cast<std::uint32_t>(step % setting.threads));
    }
  }

  PRL_HOST_DEVICE void step_agent(std::uint32_t id) const {
    DeviceAgent agent = agents[id];
    Rng rng(setting.seed, RandomPurpose::kTransition, id, agent.steps);
    const TabularTransition transition = model.draw_step(agent.state, agent.action, rng);
    ++agent.steps;
    ++agent.episode_steps;
    agent.state = transition.next_state;
    const bool terminated = transition.end != 0;
    const bool ended = terminated || agent.episode_steps == setting.walk.episode_limit;
    if (setting.kernel == TableKernel::kSarsaAgents) {
      // A truncated episode bootstraps from an action in its final state, which is never taken.
      if (!terminated) agent.action = choose(agent, id);
      update(transition, sarsa_target<Cells>(q, transition, agent.action, setting.bootstrap));
    } else {
      learn_off_policy(transition);
      if (!ended) agent.action = choose(agent, id);
    }
    if (ended) begin_episode(agent, id);
    agents[id] = agent;
  }

  PRL_HOST_DEVICE void begin_episode(DeviceAgent& agent, std::uint32_t id) const {
    Rng rng(setting.seed, RandomPurpose::kReset, id, agent.steps);
    agent.episode_steps = 0;
    if (setting.walk.exploring_starts) {
      agent.state = static_cast<int>(rng.below(static_cast<std::uint32_t>(model.states())));
      agent.action = static_cast<int>(rng.below(static_cast<std::uint32_t>(model.actions())));
    } else {
      agent.state = model.draw_start(rng);
      agent.action = choose(agent, id);
    }
  }

  PRL_HOST_DEVICE int choose(DeviceAgent& agent, std::uint32_t id) const {
    Rng rng(setting.seed, RandomPurpose::kAction, id, agent.choices++);
    if (rng.uniform<float>() < setting.epsilon.at(agent.steps)) {
      return static_cast<int>(rng.below(static_cast<std::uint32_t>(model.actions())));
    }
    return greedy_action<Cells>(q, pair_index(model.actions(), agent.state, 0), model.actions(), rng);
  }

  PRL_HOST_DEVICE void learn_off_policy(const TabularTransition& transition) const {
    update(transition, q_learning_target<Cells>(q, transition, setting.bootstrap));
  }

  PRL_HOST_DEVICE void update(const TabularTransition& transition, double target) const {
    const std::size_t pair = pair_index(model.actions(), transition.state, transition.action);
    const auto count = static_cast<float>(Cells::count(visits[pair]));
    double step_size = setting.constant_step;
    if (setting.step_power > 0.0F) step_size = fast_exp(-setting.step_power * fast_log(count));
    Cells::move(q[pair], target, step_size);
  }
};

// The body of the launch that begins every agent's first episode.
template <typename Cells>
struct FirstEpisodes {
  TableSteps<Cells> table;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    const auto id = static_cast<std::uint32_t>(index.global());
    if (id < table.setting.threads) table.begin_episode(table.agents[id], id);
  }
};

}  // namespace prl
