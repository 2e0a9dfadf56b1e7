// Steps/s of the MuJoCo, Python and Atari back ends under random actions, observations and resets included.
//
// The environments are divided among the workers, which synchronise after every `sync` steps: after each one, as a
// vector environment does, or after a rollout. Each time, the calling thread gives every worker its next actions, and
// reads its observations. The rows simulator/collect take rollouts as a training does: on one core, with a 64x64 policy
// that runs inside the environment's interpreter. A row fails if its observations stand still. The rows with `draws:`
// differ only in the random generators that their environment uses (global_draws.py).
//
// The limit for MuJoCo is a bare loop of mj_step under the same actions.
// The row plain_model is that loop with Gymnasium's unchanged model, in which MuJoCo searches for contacts.
#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <thread>
#include <vector>

#include "benchmarks/micro/support/checksum.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "core/numerics/random.hpp"
#include "envs/external/python_backend.hpp"
#include "envs/mujoco/listed_contacts.hpp"
#include "envs/mujoco/mujoco_backend.hpp"
#include "envs/runtime/simulator_entry.hpp"
#include "parallel/transport/core_choice.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/turn_gate.hpp"
#include "runner/process/turns.hpp"

namespace prl {
namespace {

constexpr int kEnvironments = 8;
constexpr int kManyEnvironments = 256;
constexpr int kRolloutSteps = 256;
// A short cycle of actions would settle into a gait, whose contacts decide what a step costs.
constexpr int kActionSets = 1024;
constexpr std::string_view kVector = "vector:";  // the prefix that selects Gymnasium's own vector environment
const std::atomic<bool> kNever{false};

class RandomActions {
 public:
  RandomActions(const EnvironmentInfo& info, int first, int count)
      : each_(area(count, info.action_size())), values_(each_ * kActionSets) {
    Rng rng(1, RandomPurpose::kAction, static_cast<std::uint32_t>(first), 0);
    const auto choices = static_cast<std::uint32_t>(info.head_size);
    for (float& value : values_)
      value = info.discrete ? static_cast<float>(rng.below(choices)) : rng.uniform(-1.0F, 1.0F);
  }

  const float* next() { return values_.data() + taken_++ % kActionSets * each_; }

 private:
  std::size_t each_;
  std::vector<float> values_;
  std::size_t taken_ = 0;
};

class Worker {
 public:
  Worker(const EnvironmentEntry& entry, int first, int count)
      : batch_(entry.batches({NetworkLayout(entry.info().fitted({})), 1, {}})(first, count)),
        actions_(entry.info(), first, count),
        given_actions_(area(count, entry.info().action_size())),
        observations_(area(count, entry.info().step_observation_size())) {
    give_actions();
  }

  void give_actions() { std::copy_n(actions_.next(), given_actions_.size(), given_actions_.begin()); }
  std::uint32_t read_observations() const { return checksum(std::as_bytes(std::span(observations_))); }

  // A taxi can stand at a wall for some steps, and a game of Pong begins with a pause.
  bool moves_on() {
    constexpr int kMostSteps = 100;
    const std::uint32_t before = read_observations();
    for (int t = 0; t < kMostSteps && read_observations() == before; ++t) {
      give_actions();
      step(1);
    }
    return read_observations() != before;
  }

  void step(int steps) {
    for (int t = 0; t < steps; ++t) {
      batch_->step(t == 0 ? given_actions_.data() : actions_.next(), kNever);
      batch_->observe(observations_.data());
    }
  }

 private:
  std::unique_ptr<EnvironmentBatch> batch_;
  RandomActions actions_;
  std::vector<float> given_actions_;
  std::vector<float> observations_;
};

void time_workers(benchmark::State& state, std::vector<Worker>& workers, int steps) {
  const int count = static_cast<int>(workers.size());
  const Waiter waiter = waiter_for(count);
  TurnGate gate(count - 1);
  std::atomic<bool> end{false};
  std::vector<std::jthread> threads;
  for (int worker = 1; worker < count; ++worker) {
    threads.emplace_back([&, worker] {
      const CoreShare share(worker, count);
      for (std::uint32_t turn = gate.await_turn(0, waiter); !end.load(); turn = gate.await_turn(turn, waiter)) {
        workers[static_cast<std::size_t>(worker)].step(steps);
        gate.report();
      }
    });
  }
  const CoreShare share(0, count);
  while (state.KeepRunning()) {
    for (Worker& worker : workers) worker.give_actions();
    gate.start();
    workers.front().step(steps);
    gate.await_followers(waiter);
    for (const Worker& worker : workers) benchmark::DoNotOptimize(worker.read_observations());
  }
  end.store(true);
  gate.start();
}

struct Team {
  Team(const std::string& its_name, int count, int its_environments) : name(its_name), environments(its_environments) {
    const MujocoTask* task = find_mujoco_task(name);
    PythonRequest request{.name = name, .masks = "auto"};
    if (name.starts_with(kVector)) {
      request = {.name = "py:gymnasium:make_vec", .arguments = {"id=" + name.substr(kVector.size())}};
    }
    entry = make_simulator_entry(task != nullptr ? mujoco_backend(*task) : python_backend(request, kNever), kNever);
    workers.reserve(static_cast<std::size_t>(count));
    const int each = environments / count;
    // Gymnasium checks an environment in its first step. In a large batch, each environment is timed for only a few
    // steps, so its body must have landed by then: steps without contacts are cheaper.
    constexpr int kStepsToLand = 32;
    const int warm_up_steps = environments == kManyEnvironments ? kStepsToLand : 1;
    for (int worker = 0; worker < count; ++worker)
      workers.emplace_back(*entry, worker * each, each).step(warm_up_steps);
  }

  std::string name;
  int environments;
  std::shared_ptr<const EnvironmentEntry> entry;
  std::vector<Worker> workers;
};

// Repetitions of one row keep their interpreters, which take longer to start than a repetition does.
std::optional<Team> last_team;

// A simulator that is not installed is no failure. Its error says how to install it.
void skip(benchmark::State& state, const std::string& error) {
  if (error.find("pip install") != std::string::npos) return skip_as_not_run(state, error);
  state.SkipWithError(error.c_str());
}

void step_simulators(benchmark::State& state, const std::string& name, int count, int steps, int environments) try {
  const bool is_kept = last_team && last_team->name == name && std::ssize(last_team->workers) == count &&
                       last_team->environments == environments;
  if (!is_kept) last_team.emplace(name, count, environments);
  const auto& entry = last_team->entry;
  std::vector<Worker>& workers = last_team->workers;
  await_turn_of_benchmark(Rounds::kRemain);
  time_workers(state, workers, steps);
  if (!entry->failure().empty()) throw EnvironmentError(entry->failure());
  if (!std::ranges::all_of(workers, &Worker::moves_on)) throw EnvironmentError("the observations stand still");
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * steps * environments);
  label_oversubscribed(state, count);
} catch (const EnvironmentError& error) {
  skip(state, error.what());
}

struct Rollouts {
  explicit Rollouts(const std::string& its_name)
      : name(its_name),
        network(make_preset_network("tuned", name, 1)),
        layout{kRolloutSteps, network.layout.spec.step_observation_size(), network.layout.spec.step_action_size()},
        blocks(layout.block_bytes() * kEnvironments),
        actor(network.environment->actors({.layout = network.layout, .seed = 1, .step_cost = {}})(0, kEnvironments)) {}

  // Returns the checksum of the steps.
  std::uint32_t collect() {
    const SegmentView segment(layout, blocks.data(), 0, kEnvironments);
    if (!actor->collect(network.parameters.data(), segment, kNever)) {
      throw EnvironmentError(network.environment->failure());
    }
    return checksum(blocks.span());
  }

  std::string name;
  PresetNetwork network;
  SegmentLayout layout;
  AlignedBuffer<std::byte> blocks;
  std::unique_ptr<Actor> actor;
};

std::optional<Rollouts> last_rollouts;

void collect_rollouts(benchmark::State& state, const std::string& name) try {
  const ConfinedCores one_core(1);
  if (!last_rollouts || last_rollouts->name != name) last_rollouts.emplace(name);
  await_turn_of_benchmark(Rounds::kRemain);
  const std::uint32_t first = last_rollouts->collect();
  std::uint32_t last = first;
  while (state.KeepRunning()) last = last_rollouts->collect();
  if (last == first) throw EnvironmentError("the observations stand still");
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * kRolloutSteps * kEnvironments);
} catch (const EnvironmentError& error) {
  skip(state, error.what());
}

void step_bare(benchmark::State& state, const MujocoTask& task, bool lists_contacts) try {
  const MujocoLibrary& api = mujoco_library();
  const auto model = lists_contacts ? load_model_with_listed_contacts(task.model) : load_mujoco_model(task.model);
  const MujocoData data(api.make_data(model.get()), api.delete_data);
  RandomActions actions(mujoco_backend(task).info, 0, 1);
  while (state.KeepRunning()) {
    api.reset_data(model.get(), data.get());
    for (int t = 0; t < kMujocoTimeLimit; ++t) {
      std::copy_n(actions.next(), task.action_size, data->ctrl);
      for (int frame = 0; frame < task.frame_skip; ++frame) api.step(model.get(), data.get());
    }
  }
  const double episode_seconds = kMujocoTimeLimit * task.frame_skip * model->opt.timestep;
  if (data->time < 0.999 * episode_seconds) throw EnvironmentError("the simulation has not reached the episode's end");
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * kMujocoTimeLimit);
} catch (const EnvironmentError& error) {
  skip(state, error.what());
}

void register_stepping(const std::string& environment, int workers, int steps, int environments = kEnvironments) {
  const std::string name =
      fmt::format("simulator/step/{}/environments:{}/workers:{}/sync:{}", environment, environments, workers, steps);
  benchmark::RegisterBenchmark(name.c_str(), step_simulators, environment, workers, steps, environments)->UseRealTime();
}

void register_collecting(const std::string& title, const std::string& environment) {
  const std::string name = fmt::format("simulator/collect/{}/environments:{}", title, kEnvironments);
  benchmark::RegisterBenchmark(name.c_str(), collect_rollouts, environment)->UseRealTime();
}

void register_all() {
  benchmark::RegisterBenchmark("simulator/bare/HalfCheetah-v5", step_bare, mujoco_tasks().front(), true)->UseRealTime();
  benchmark::RegisterBenchmark("simulator/plain_model/HalfCheetah-v5", step_bare, mujoco_tasks().front(), false)
      ->UseRealTime();
  for (const MujocoTask& task : mujoco_tasks()) register_stepping(std::string(task.name), 1, kRolloutSteps);
  for (const std::string name : {"HalfCheetah-v5", "gym:HalfCheetah-v5", "gym:LunarLander-v3"}) {
    if (is_python_environment(name)) register_stepping(name, 1, kRolloutSteps);
    for (const int steps : {1, kRolloutSteps}) register_stepping(name, 2, steps);
  }
  for (const std::string name : {"gym:CartPole-v1", "gym:Taxi-v4", "vector:CartPole-v1"})
    register_stepping(name, 1, kRolloutSteps);
  register_stepping("gym:CartPole-v1", 1, 1);
  for (const std::string name : {"gym:CartPole-v1", "gym:LunarLander-v3"}) register_collecting(name, name);
  const std::filesystem::path file = std::filesystem::read_symlink("/proc/self/exe").parent_path() / "global_draws.py";
  for (const std::string source : {"own", "numpy", "random", "both"}) {
    register_collecting("draws:" + source, fmt::format("py:{}:draws_{}", file.string(), source));
  }
  for (const int workers : {1, 2}) register_stepping("HalfCheetah-v5", workers, 1, kManyEnvironments);
  for (const int workers : {1, 2}) register_stepping("ALE/Pong-v5", workers, kRolloutSteps);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_all();
  const int status = prl::run_benchmarks(argc, argv);
  prl::await_turn_of_benchmark(prl::Rounds::kFinished);
  prl::last_team.reset();
  prl::last_rollouts.reset();
  return status;
}
