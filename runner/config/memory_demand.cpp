#include "runner/config/memory_demand.hpp"

#include <fmt/format.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <numeric>

#include "core/error_text.hpp"
#include "core/tabular_transition.hpp"
#include "runner/io/run_record.hpp"

namespace prl {
namespace {

struct Demand {
  double bytes;  // a lower bound
  const char* what;
  const char* options;
};

void expect_largest(std::initializer_list<Demand> demands, CollectMode collect) {
  const Demand largest = std::max(demands, [](const Demand& a, const Demand& b) { return a.bytes < b.bytes; });
  memory_advice() = fmt::format("most is for {}, at least {:.3g} GB: give a smaller {}", largest.what,
                                largest.bytes / 1e9, largest.options);
  struct sysinfo machine {};
  // Ranks may divide it over hosts, and a GPU has memory of its own.
  if (collect == CollectMode::kMpi || collect == CollectMode::kGpu || sysinfo(&machine) != 0) return;
  if (largest.bytes > static_cast<double>(machine.totalram + machine.totalswap) * machine.mem_unit)
    throw std::bad_alloc();
}

}  // namespace

void expect_memory(const RunConfiguration& configuration) {
  const RunConfiguration& c = configuration;
  const Json settings = settings_json(c.rule, c.network);
  const double network = sizeof(float) * static_cast<double>(NetworkLayout(c.network).parameter_count);
  const double observation = sizeof(float) * static_cast<double>(c.network.observation_size);
  const double activations = sizeof(float) * std::accumulate(c.network.hidden.begin(), c.network.hidden.end(), 0.0);
  const double rollouts = static_cast<double>(segment_layout(c).block_bytes()) * c.environments;
  const double minibatch = std::min<double>(settings.value("minibatch", 0.0), c.steps_per_segment());
  expect_largest(
      {{3 * network, "the network", "--hidden"},
       {network * c.lag, "delayed parameters", "--lag"},
       {network * c.shards, "gradients", "--shards"},
       {rollouts, "rollouts", c.episodes_per_round() > 0 ? "--episodes" : "--steps-per-round or --envs"},
       {rollouts * c.queue_depth, "queued rollouts", "--queue-depth"},
       {(2 * observation + sizeof(float) * (2.0 + c.network.action_size())) * settings.value("replay_capacity", 0.0),
        "the replay buffer", "--replay-capacity"},
       {observation * c.environments * settings.value("n_step", 0.0), "n-step returns", "--n-step"},
       {activations * settings.value("batch", 0.0), "activations", "--batch"},
       {activations * minibatch, "activations", "--minibatch"},
       {8.0 * std::max(c.evaluation.episodes, c.evaluation.final_episodes), "evaluation",
        "--evaluation-episodes or --final-episodes"}},
      c.collect);
}

void expect_memory(const TabularConfiguration& configuration) {
  const TabularConfiguration& c = configuration;
  constexpr double kTransition = sizeof(TabularTransition);
  expect_largest(
      {{kTransition * c.agents * std::max(1, c.setting.replay_capacity), "the agents", "--replay or --agents"},
       {c.experience == Experience::kPool ? kTransition * c.pool : 0.0, "the pool", "--pool"},
       {c.in_batches() ? kTransition * c.batch : 0.0, "the batches", "--batch"}},
      c.collect);
}

}  // namespace prl
