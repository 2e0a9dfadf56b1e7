#include "runner/cli/memory_demand.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "algorithms/replay/frame_store.hpp"
#include "core/process/error_text.hpp"
#include "core/tabular_transition.hpp"
#include "runner/io/run_record.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

struct Demand {
  double bytes;  // a lower bound
  const char* what;
  const char* options;
};

Demand advise_on_largest(std::initializer_list<Demand> demands) {
  const Demand largest = std::max(demands, [](const Demand& a, const Demand& b) { return a.bytes < b.bytes; });
  memory_advice() = fmt::format("the largest part is for {}, at least {:.3g} GB: give a smaller {}", largest.what,
                                largest.bytes / 1e9, largest.options);
  return largest;
}

// The share of a run's memory that this process answers for. A central learner's rank holds it all. Learners on every
// rank may be spread over hosts, which only ranks that have started know; the first of each host checks.
double share_to_check(const ModeDescriptor& mode) {
  if (mode.collects_on_gpu) return 0.0;  // the device has memory of its own
  if (!mode.uses_mpi) return 1.0;
  if (mode.central_learner) return launched_rank() == 0 ? 1.0 : 0.0;
  return launched_ranks() > 0 && launched_rank_on_host() == 0 ? share_of_ranks_on_host() : 0.0;
}

void require_memory(double bytes) {
  const double there = memory_bytes();
  if (bytes <= there) return;
  throw UsageError(fmt::format("the run needs {:.3g} GB of memory, and there are {:.3g}; {}", bytes / 1e9, there / 1e9,
                               memory_advice()));
}

void expect_largest(std::initializer_list<Demand> demands, double share) {
  require_memory(share * advise_on_largest(demands).bytes);
}

const char* option_of_network(const RunConfiguration& c) {
  return c.network.module != nullptr ? "--network" : "--hidden";
}

// Each worker of a module has an interpreter with PyTorch. Ranks may be on other hosts, and are left out.
Demand demand_of_interpreters(const RunConfiguration& c) {
  constexpr double kBytesEach = 1.2e8;  // without the libraries, which all share
  const ModeDescriptor& mode = c.mode;
  const double workers = mode.uses_mpi || mode.central_inference ? 1.0 : c.workers;
  const double count = c.network.module != nullptr ? workers * c.threads_per_worker : 0.0;
  return {kBytesEach * count, "PyTorch's interpreters", "--workers"};
}

// Every batch that round-robin actors may queue has its own version of the weights.
Demand demand_of_queued_weights(const RunConfiguration& c, double network_bytes) {
  const bool keeps_versions = c.in_rotation() && c.central_learner_runs_free();
  const double copies = keeps_versions ? static_cast<double>(c.mode.batches_per_round) * c.queue_depth + 1 : 0.0;
  return {network_bytes * copies, "the weights of round-robin actors", "--queue-depth or --workers"};
}

// A replay of images gets its memory as it fills, so a run that is too large would be killed hours after its start. Here
// the demands are therefore added up.
void expect_memory_of_images(const RunConfiguration& c, const Json& settings) {
  const NetworkLayout layout(c.network);
  const double network = sizeof(float) * static_cast<double>(layout.parameter_count);
  const double learners = c.mode.replicas;
  const double rollouts = static_cast<double>(segment_layout(c).block_bytes()) * c.environments;
  const double image = sizeof(float) * static_cast<double>(c.network.observation_size);
  const double beside_first_image =
      sizeof(float) * static_cast<double>(c.network.sample_size() - c.network.image.words());
  double activations = sizeof(float) * image;
  for (const Convolution& layer : layout.convolutions)
    activations += sizeof(float) * static_cast<double>(layer.activations);
  const int capacity = settings.value("replay_capacity", 0);
  const double rows =
      settings.value("batch", std::min(settings.value("minibatch", c.steps_per_segment()), c.steps_per_segment()));
  const char* const batch = capacity > 0                     ? "--batch"
                            : settings.contains("minibatch") ? "--minibatch"
                                                             : "--steps-per-round";
  const bool fills_batches = c.central_learner_runs_free() && c.rollouts_per_batch() > 1;
  const std::initializer_list<Demand> demands = {
      {network * learners * (3 + c.shards), "the network", option_of_network(c)},
      demand_of_interpreters(c),
      {network * c.lag, "delayed parameters", "--lag"},
      demand_of_queued_weights(c, network),
      {rollouts * (c.queue_depth + (capacity > 0 ? 0 : 1) + (fills_batches ? 1 : 0)), "rollouts",
       c.queue_depth > 1 ? "--steps-per-round or --queue-depth" : "--steps-per-round"},
      {capacity > 0 ? learners * (FrameStore::bytes_for(c.network.image, capacity) + 2 * beside_first_image * capacity)
                    : 0.0,
       "the replay buffer", "--replay-capacity"},
      {image * c.environments * settings.value("n_step", 0.0), "n-step returns", "--n-step"},
      {c.network.device == Device::kCuda ? 0.0 : learners * activations * rows, "activations", batch}};
  advise_on_largest(demands);
  const double share = share_to_check(c.mode);
  double all = 0.0;
  for (const Demand& demand : demands) all += share * demand.bytes;
  require_memory(all);
}

}  // namespace

void expect_memory(const RunConfiguration& configuration) {
  const RunConfiguration& c = configuration;
  const Json settings = settings_json(c.rule, c.network);
  if (c.network.image) return expect_memory_of_images(c, settings);
  const double network = sizeof(float) * static_cast<double>(NetworkLayout(c.network).parameter_count);
  const double observation = sizeof(float) * static_cast<double>(c.network.observation_size);
  double activations = 0.0;
  for (const auto& widths : {c.network.hidden, c.network.policy_hidden, c.network.value_hidden})
    activations += sizeof(float) * std::accumulate(widths.begin(), widths.end(), 0.0);
  const double rollouts = static_cast<double>(segment_layout(c).block_bytes()) * c.environments;
  const double minibatch = std::min<double>(settings.value("minibatch", 0.0), c.steps_per_segment());
  expect_largest(
      {{3 * network, "the network", option_of_network(c)},
       demand_of_interpreters(c),
       {network * c.lag, "delayed parameters", "--lag"},
       demand_of_queued_weights(c, network),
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
      share_to_check(c.mode));
}

void expect_memory(const TabularConfiguration& configuration) {
  const TabularConfiguration& c = configuration;
  constexpr double kTransition = sizeof(TabularTransition);
  expect_largest(
      {{kTransition * c.agents * std::max(1, c.setting.replay_capacity), "the agents", "--replay or --agents"},
       {c.experience == Experience::kPool ? kTransition * c.pool : 0.0, "the pool", "--pool"},
       {c.in_batches() ? kTransition * c.batch : 0.0, "the batches", "--batch"}},
      share_to_check(mode_of(c)));
}

}  // namespace prl
