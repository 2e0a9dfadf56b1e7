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
#include "runner/cli/configure.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/tabular/tabular_cells.hpp"
#include "runner/tabular/tabular_run.hpp"

namespace prl {

constexpr long kTableSteps = 16384;

void give_mode(const ParallelMode& mode, int workers, Settings& options) {
  options.set("--collect", name_of(mode.collect));
  options.set("--workers", workers);
  options.set("--inference", name_of(mode.inference));
  options.set("--agreement", name_of(mode.agreement));
  options.set("--schedule", term_of(mode.schedule));
}

Settings options_of(const Cell& cell, int workers) {
  Settings options;
  options.set("--algorithm", cell.algorithm);
  options.set("--env", example_environment(cell.algorithm));
  // The algorithm's fastest preset, or else its first named one.
  for (const RulePreset& preset : presets_of(cell.algorithm, options.text("--env"))) {
    const bool is_first_named = !options.has("--preset") && !is_default_preset(preset.name);
    if (preset.name == "fast" || is_first_named) options.set("--preset", preset.name);
  }
  options.set("--warmup-rounds", 1);
  give_mode(cell.mode, workers, options);
  return options;
}

void measure(benchmark::State& state, RunConfiguration c) {
  for (const SettingField& field : fields_of(c.rule)) {
    if (field.name == "learning_rate" && c.episodes_per_round() > 0) *std::get<float*>(field.value) = 0.0F;
    if (field.name == "learning_starts") {
      *std::get<int*>(field.value) = 0;
      // The more workers share a round, the more rounds pass until each one's replay buffer holds a batch.
      if (c.mode.asynchronous || c.mode.local_parameters) c.warmup_rounds = (c.workers + 1) / 2;
    }
  }
  if (c.gpu_kernels == GpuKernels::kHost) {
    state.SetLabel(kHostKernelsLabel);
  } else if (c.mode.collects_on_gpu || c.device == Device::kCuda) {
    ++c.warmup_rounds;  // The first two runs of a CUDA graph are compared with the eager update.
  }
  time_rounds(state, c);
}

// MuJoCo and Atari are optional, and an environment cannot be divided among any number of workers.
BenchmarkFunction rounds_of(const Settings& options) {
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

void register_auto(Settings options, const std::string& suffix) {
  options.set("--workers", "auto");
  options.erase("--collect");
  register_local(options.text("--algorithm") + "/round/auto" + suffix, rounds_of(options), Clock::kManual);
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

void register_gpu(const std::string& stem, Settings options, const std::string& suffix) {
  for (const GpuKernels kernels : {GpuKernels::kDevice, GpuKernels::kHost}) {
    options.set("--gpu-kernels", name_of(kernels));
    register_workers(stem, 1, 0, suffix + (kernels == GpuKernels::kHost ? "/kernels:host" : ""),
                     [options](benchmark::State& state) {
                       const RunConfiguration c = configuration_as_given(options);
                       const bool needs_torch = c.device == Device::kCuda && c.gpu_kernels == GpuKernels::kDevice;
                       if (finds_gpu(state, c.mode.needs_gpu, needs_torch)) rounds_of(options)(state);
                     });
  }
}

namespace {

void register_gpu_learner(std::string_view algorithm) {
  Settings options = options_of(find_cell(std::string(algorithm), {}), 1);
  options.set("--device", "cuda");
  register_gpu(options.text("--algorithm") + "/round/gpu_learner", options);
}

void register_cell(const Cell& cell) {
  const std::string stem = cell.algorithm + "/round/" + mode_name(cell.mode);
  const CollectMode collect = cell.mode.collect;
  Settings options = options_of(cell, collect == CollectMode::kSerial || collect == CollectMode::kGpu ? 1 : 2);
  if (collect == CollectMode::kGpu) {
    register_gpu(stem, options);
    options.set("--gpu-learner", "kernels");
    if (cell.algorithm == "ppo" && cell.mode.schedule == Schedule::kLockStep) register_gpu(stem + "_kernels", options);
  } else if (cell.algorithm != "ppo") {
    const RunConfiguration asked = configuration_as_given(options);
    register_workers(stem, asked.workers, collect == CollectMode::kMpi ? asked.mode.ranks : 0, "",
                     [options](benchmark::State& state) { measure(state, configure(options)); });
    const auto configured = [options] { return configure(options); };
    register_sweep(stem, cell.mode, configured().environments, {}, configured, measure);
  }
}

}  // namespace

void measure_table(benchmark::State& state, Settings options) {
  const long steps = kTableSteps * state.max_iterations;
  options.set("--steps", steps);
  options.set("--look-every", steps);
  const TabularConfiguration c = configure_table(options);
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
  Settings options;
  options.set("--preset", kBasicTable);
  options.set("--algorithm", name_of(cell.rule));
  options.set("--experience", name_of(cell.experience));
  options.set("--env", "RandomMdp-S4096-A4");
  options.set("--gamma", 0.8);  // finding Q* before each repetition then takes few sweeps
  const std::string experience = name_of(cell.experience);
  register_workers(options.text("--algorithm") + "/round/serial_" + experience, 1, 0, "/states:4096",
                   [options](benchmark::State& state) { measure_table(state, options); });
  options.set("--collect", "gpu");
  const std::string stem = options.text("--algorithm") + "/round/gpu_" + experience + "_shared";
  register_workers(stem, 1, 0, "", [options](benchmark::State& state) {
    if (finds_gpu(state, true, false)) measure_table(state, options);
  });
  options.set("--gpu-kernels", "host");
  register_workers(stem, 1, 0, "/kernels:host", [options](benchmark::State& state) {
    state.SetLabel(kHostKernelsLabel);
    measure_table(state, options);
  });
}

void register_cell(const TabularCell& cell, int workers, Schedule schedule) {
  Settings options;
  options.set("--preset", kBasicTable);
  options.set("--schedule", term_of(schedule));
  if (has_local_agents(cell)) options.set("--local-updates", kLocalAgentSteps);
  options.set("--algorithm", name_of(cell.rule));
  options.set("--agreement", name_of(cell.agreement));
  options.set("--collect", name_of(cell.collect));
  options.set("--experience", name_of(cell.experience));
  options.set("--workers", workers);
  options.set("--steps", kTableSteps);
  TabularConfiguration c;
  try {
    c = configure_table(options);
  } catch (const UsageError&) {
    if (workers <= 2) throw;
    return;  // the Q-table cannot be divided among this many workers
  }
  std::string mode = name_of(cell.collect) + "_" + name_of(cell.experience);
  if (cell.agreement != TableAgreement::kNone) mode.append("_").append(name_of(cell.agreement));
  if (schedule != usual_schedule(cell.agreement)) mode.append("_free");
  register_workers(options.text("--algorithm") + "/round/" + mode, c.workers,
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
