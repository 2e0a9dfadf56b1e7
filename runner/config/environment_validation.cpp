// Refuses the options that the chosen environment, or normalisation, cannot serve.
#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "algorithms/descriptor.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

// Otherwise neither the environment's wrapper nor prl would normalise.
void require_normalisation(bool needed, bool enabled, std::string_view values) {
  require(enabled || !needed,
          fmt::format("a wrapper of the environment normalises {0}, which prl does in its place, so --normalise-{0} "
                      "cannot be false: start a run with --normalise-{0} true, or remove the wrapper",
                      values));
}

}  // namespace

std::string why_not_staggered(const RunConfiguration& c) {
  const EnvironmentInfo info = environment_of(c).info();
  if (c.episodes_per_round() > 0) {
    return fmt::format("--stagger-resets shortens episodes, and {} learns from whole ones: omit it", c.algorithm());
  }
  if (info.vectorised) {
    return "--stagger-resets cannot truncate one member of a vector environment: give a single environment, which prl "
           "copies";
  }
  if (info.time_limit == 0) {
    return fmt::format(
        "--stagger-resets needs a time limit, and {} has none in its spec: give the length of its episodes as "
        "--max-episode-steps",
        c.environment);
  }
  return "";
}

void validate_environment(const RunConfiguration& c) {
  if (c.stagger_resets) {
    const std::string obstacle = why_not_staggered(c);
    require(obstacle.empty(), obstacle);
  }
  const EnvironmentInfo info = environment_of(c).info();
  const ModeDescriptor& mode = c.mode;
  if (mode.collects_on_gpu) {
    require(info.built_in && info.name != "CartPole-v0",
            fmt::format("--collect gpu compiles the environment into a CUDA kernel, and {} runs only on a CPU: "
                        "give --collect serial, threads, processes or mpi",
                        c.environment));
  }
  const std::string_view why_not = descriptor_of(c.rule).capabilities.why_not_reset_steps;
  require(
      !info.reset_steps || why_not.empty(),
      fmt::format("{} spends a step on each reset, which {} cannot leave out because {}: make the vector environment "
                  "with autoreset_mode SameStep, or give --autoreset same-step if it restarts so already",
                  c.environment, c.algorithm(), why_not));
  require_normalisation(info.needs_normalised_observations, c.network.normalise_observations, "observations");
  require_normalisation(info.needs_normalised_rewards, c.network.normalise_rewards, "rewards");
  require(!info.image || !c.network.sde,
          "a convolutional network has no state-dependent exploration: give --sde false");
  if (c.network.device != Device::kCpu) {
    const LearnerChoice learner = learner_on_device(c);
    require(!c.network.sde || learner.name == "tensors",
            fmt::format("--device cuda has no state-dependent exploration in this run, because {}: give --sde false",
                        learner.reason));
    require(
        !mode.central_learner || c.learner_threads <= c.shards,
        "--device cuda computes all networks of a shard together: omit --learner-threads, or give as many --shards");
    require(!mode.forks_workers || mode.central_learner,
            "--device cuda: learners in forked processes cannot use CUDA; give --collect threads or mpi");
  }
  require(c.balance == Balance::kNone || info.state_bytes > 0,
          fmt::format("--balance moves environments between workers, and the state of {} cannot be saved: give "
                      "--collect threads --grain N in its place",
                      c.environment));
}

void validate_round_size(const RunConfiguration& c) {
  const EnvironmentInfo info = environment_of(c).info();
  // The transport would refuse such a message too, but with one error from every rank.
  const int most_environments = c.balance == Balance::kSpeed ? c.environments : (c.environments - 1) / c.workers + 1;
  const double part_bytes = static_cast<double>(segment_layout(c).block_bytes()) * most_environments;
  const ModeDescriptor& mode = c.mode;
  const bool sends_rounds = info.image && mode.uses_mpi && mode.central_learner;
  require(!sends_rounds || part_bytes <= std::numeric_limits<int>::max(),
          fmt::format("one rank's images of a round take {:.3g} GB, and an MPI message holds 2 GiB: give a smaller "
                      "--steps-per-round or more --workers",
                      part_bytes / 1e9));
  // Learners index the values of a round with an int.
  const int widest = std::max(info.step_observation_size(), info.head_size);
  const int most_steps = std::numeric_limits<int>::max() / widest;
  require(info.built_in || c.steps_per_round <= most_steps,
          fmt::format("a round of {} steps with {} values each is too large: give a smaller {}, for at most {} steps",
                      c.steps_per_round, widest, c.episodes_per_round() > 0 ? "--episodes" : "--steps-per-round",
                      most_steps));
}

}  // namespace prl
