// Times a whole round of every algorithm in every mode that `prl list` shows. These rows are part of training_round.
//
//   ALGORITHM/round/MODE/workers:W                  preset fast, or else the default one; replays learn from the first step
//   ALGORITHM/round/gpu.../workers:1[/kernels:host]   with 64x64 networks; gpu_kernels is --gpu-learner kernels
//   ALGORITHM/round/gpu_learner/workers:1[/kernels:host]   the serial row with --device cuda
//   q-learning|sarsa/round/COLLECT_EXPERIENCE[_AGREEMENT]/workers:W   16,384 updates of FrozenLake-v1's table
//   q-learning|sarsa/round/COLLECT_agents_server|gossip[_free]/workers:W   with --local-updates 256
//   q-learning|sarsa/round/gpu_EXPERIENCE_shared/workers:1[/kernels:host]   their serial rows end in /states:4096
//
// A row uses CartPole-v1 if it can, else Pendulum-v1 or simple_spread_v4. W goes up to the machine's cores. REINFORCE
// has a learning rate of 0, because its rounds are whole episodes, which would grow as it learns.
#include "benchmarks/micro/round_matrix.hpp"

#include <algorithm>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/micro/support/strict_reporter.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"
#include "device/platform/cuda_device.hpp"
#include "runner/cli/tabular_options.hpp"
#include "runner/cli/train_options.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/tabular/tabular_cells.hpp"
#include "runner/tabular/tabular_run.hpp"

namespace prl {

constexpr long kTableSteps = 16384;

TrainOptions options_of(const Cell& cell, int workers) {
  TrainOptions options;
  options.algorithm = cell.algorithm;
  RunConfiguration& c = options.base;
  c.environment = example_environment(cell.algorithm);
  // The algorithm's fastest preset, or else its first named one.
  for (const RulePreset& preset : presets_of(cell.algorithm, c.environment)) {
    if (preset.name == "fast" || (c.preset.empty() && !is_default_preset(preset.name))) c.preset = preset.name;
  }
  c.warmup_rounds = 1;
  set_mode(cell.mode, workers, c);
  return options;
}

void measure(benchmark::State& state, RunConfiguration c) {
  for (const SettingField& field : fields_of(c.rule)) {
    if (field.name == "learning_rate" && c.episodes_per_round() > 0) *std::get<float*>(field.value) = 0.0F;
    if (field.name == "learning_starts") {
      *std::get<int*>(field.value) = 0;
      // The more workers share a round, the more rounds pass until each one's replay buffer holds a batch.
      if (c.learns_from_parts()) c.warmup_rounds = (c.workers + 1) / 2;
    }
  }
  if (c.gpu_kernels == GpuKernels::kHost) state.SetLabel(kHostKernelsLabel);
  time_rounds(state, c);
}

// MuJoCo and Atari are optional, and an environment cannot be divided among any number of workers.
BenchmarkFunction rounds_of(const TrainOptions& options) {
  return [options](benchmark::State& state) {
    std::optional<RunConfiguration> configuration;
    try {
      configuration = configure(options);
    } catch (const UsageError& error) {
      return skip_as_not_run(state, error.what());
    }
    measure(state, *configuration);
  };
}

void register_auto(TrainOptions options, const std::string& suffix) {
  options.base.auto_workers = true;
  register_local(options.algorithm + "/round/auto" + suffix, rounds_of(options), Clock::kManual);
}

namespace {

// Skips the row if the GPU is missing. A child process probes it, since the driver starts threads, after which forking
// is unsafe.
bool finds_gpu(benchmark::State& state, bool needs_kernels, bool needs_torch) {
  const auto probe = [&](RoundMeasurements&) {
    const CudaDeviceAnswer answer = needs_kernels ? find_cuda_device() : CudaDeviceAnswer{};
    if (needs_kernels && !answer.device) throw DeviceError(answer.reason);
    if (!needs_torch) return;
    if (const std::string obstacle = why_no_torch_gpu(); !obstacle.empty()) throw DeviceError(obstacle);
  };
  try {
    measure_in_child(1, probe, [](const RoundMeasurements&) {});
  } catch (const std::runtime_error& error) {
    skip_as_not_run(state, error.what());
    return false;
  }
  return true;
}

}  // namespace

void register_gpu(const std::string& stem, TrainOptions options, const std::string& suffix) {
  for (const GpuKernels kernels : {GpuKernels::kDevice, GpuKernels::kHost}) {
    options.base.gpu_kernels = kernels;
    register_workers(stem, 1, 0, suffix + (kernels == GpuKernels::kHost ? "/kernels:host" : ""),
                     [options](benchmark::State& state) {
                       const RunConfiguration& c = options.base;
                       const bool needs_torch = c.device == Device::kCuda && c.gpu_kernels == GpuKernels::kDevice;
                       if (finds_gpu(state, c.needs_gpu(), needs_torch)) rounds_of(options)(state);
                     });
  }
}

namespace {

void register_gpu_learner(std::string_view algorithm) {
  TrainOptions options = options_of(find_cell(std::string(algorithm), {}), 1);
  options.base.device = Device::kCuda;
  register_gpu(options.algorithm + "/round/gpu_learner", options);
}

void register_cell(const Cell& cell) {
  const std::string stem = cell.algorithm + "/round/" + mode_name(cell.mode);
  const CollectMode collect = cell.mode.collect;
  TrainOptions options = options_of(cell, collect == CollectMode::kSerial || collect == CollectMode::kGpu ? 1 : 2);
  if (collect == CollectMode::kGpu) {
    register_gpu(stem, options);
    options.base.gpu_learner = GpuLearner::kKernels;
    if (cell.algorithm == "ppo" && cell.mode.schedule == Schedule::kLockStep) register_gpu(stem + "_kernels", options);
  } else if (cell.algorithm != "ppo") {
    register_workers(stem, options.base.workers, collect == CollectMode::kMpi ? options.base.ranks() : 0, "",
                     [options](benchmark::State& state) { measure(state, configure(options)); });
    const auto configured = [options] { return configure(options); };
    register_sweep(stem, cell.mode, configured().environments, {}, configured, measure);
  }
}

}  // namespace

void measure_table(benchmark::State& state, TabularOptions options) {
  options.steps = options.look_every = kTableSteps * state.max_iterations;
  const TabularConfiguration c = configure(options);
  const auto run = [&c](RoundMeasurements& measurements) {
    const std::atomic<bool> stop{false};
    const double cpu_seconds_before = process_cpu_seconds();
    const auto result = run_tabular(
        c, stop, [](const TabularPoint&) {}, [](const TabularResult&) {});
    measurements.cpu_seconds = process_cpu_seconds() - cpu_seconds_before;
    if (result) std::ranges::fill(measurements.seconds, kTableSteps / result->updates_per_second());
  };
  if (!time_iterations(state, c.collect == CollectMode::kMpi, run)) return;
  set_rate(state, "updates/s", static_cast<double>(state.iterations() * kTableSteps));
}

namespace {

bool has_local_agents(const TabularCell& cell) {
  return cell.experience == Experience::kAgents &&
         (cell.agreement == TableAgreement::kServer || cell.agreement == TableAgreement::kGossip);
}

// A GPU's threads would queue for FrozenLake's 64 cells, so these rows and their serial row have a larger table.
void register_gpu_table(const TabularCell& cell) {
  TabularOptions options;
  options.base.preset = kBasicTable.name;
  options.algorithm = name_of(cell.rule);
  options.base.experience = cell.experience;
  options.base.environment = "RandomMdp-S4096-A4";
  options.base.setting.gamma = 0.8;  // finding Q* before each repetition then takes few sweeps
  const std::string experience = name_of(cell.experience);
  register_workers(options.algorithm + "/round/serial_" + experience, 1, 0, "/states:4096",
                   [options](benchmark::State& state) { measure_table(state, options); });
  options.base.collect = CollectMode::kGpu;
  const std::string stem = options.algorithm + "/round/gpu_" + experience + "_shared";
  register_workers(stem, 1, 0, "", [options](benchmark::State& state) {
    if (finds_gpu(state, true, false)) measure_table(state, options);
  });
  options.base.gpu_kernels = GpuKernels::kHost;
  register_workers(stem, 1, 0, "/kernels:host", [options](benchmark::State& state) {
    state.SetLabel(kHostKernelsLabel);
    measure_table(state, options);
  });
}

void register_cell(const TabularCell& cell, int workers, Schedule schedule) {
  TabularOptions options;
  options.base.preset = kBasicTable.name;
  options.schedule = schedule;
  if (has_local_agents(cell)) options.base.local_updates = kLocalAgentSteps;
  options.algorithm = name_of(cell.rule);
  options.agreement = cell.agreement;
  options.base.collect = cell.collect;
  options.base.experience = cell.experience;
  options.base.workers = workers;
  options.steps = kTableSteps;
  TabularConfiguration c;
  try {
    c = configure(options);
  } catch (const UsageError&) {
    if (workers <= 2) throw;
    return;  // the Q-table cannot be divided among this many workers
  }
  std::string mode = name_of(cell.collect) + "_" + name_of(cell.experience);
  if (cell.agreement != TableAgreement::kNone) mode.append("_").append(name_of(cell.agreement));
  if (schedule != usual_schedule(cell.agreement)) mode.append("_free");
  register_workers(options.algorithm + "/round/" + mode, c.workers,
                   cell.collect == CollectMode::kMpi ? c.workers + c.serving_ranks() : 0, "",
                   [options](benchmark::State& state) { measure_table(state, options); });
}

}  // namespace

void register_round_matrix() {
  for (const Cell& cell : all_cells()) {
    if (cell.available) register_cell(cell);
  }
  for (const std::string_view algorithm : rule_names()) register_gpu_learner(algorithm);
  for (const TabularCell& cell : all_tabular_cells()) {
    if (!cell.available) continue;
    if (cell.collect == CollectMode::kGpu) {
      register_gpu_table(cell);
      continue;
    }
    const std::set<int> counts = cell.collect == CollectMode::kSerial ? std::set{1} : worker_counts();
    for (const int workers : counts) {
      register_cell(cell, workers, usual_schedule(cell.agreement));
      if (has_local_agents(cell)) register_cell(cell, workers, Schedule::kFreeRunning);
    }
  }
  register_costly_rounds();
  register_large_rounds();
  register_step_cost_rounds();
}

}  // namespace prl
