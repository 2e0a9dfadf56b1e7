// Refuses the options that the chosen environment, or normalisation, cannot serve.
#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "runner/config/validation_parts.hpp"

namespace prl {

void validate_environment(const RunConfiguration& c) {
  const EnvironmentInfo info = environment_of(c).info();
  if (c.collect == CollectMode::kGpu) {
    require(info.built_in,
            fmt::format("--collect gpu compiles the environment into a CUDA kernel, and {} runs only on a CPU: "
                        "give --collect serial, threads, processes or mpi",
                        c.environment));
    require(!c.network.normalise_observations && !c.network.normalise_rewards,
            "--collect gpu does not normalise: give --normalise-observations false --normalise-rewards false");
  }
  if (c.device == Device::kCuda) {
    require(static_cast<bool>(info.image),
            fmt::format("--device cuda is for convolutional networks, and {} gives no images: omit it{}", c.environment,
                        info.built_in ? ", or give --collect gpu" : ""));
    require(c.collect != CollectMode::kProcesses || c.agreement == Agreement::kNone,
            "--device cuda: learners in forked processes cannot use CUDA; give --collect threads or mpi");
  }
  require(c.balance == Balance::kNone || info.state_bytes > 0,
          fmt::format("--balance moves environments between workers, and the state of {} cannot be saved: give "
                      "--collect threads --grain N in its place",
                      c.environment));
  // Learners index the values of a round with an int.
  const int widest = std::max(info.step_observation_size(), info.head_size);
  const int most_steps = std::numeric_limits<int>::max() / widest;
  require(info.built_in || c.steps_per_round <= most_steps,
          fmt::format("a round of {} steps with {} values each is too large: give a smaller {}, for at most {} steps",
                      c.steps_per_round, widest, c.episodes_per_round() > 0 ? "--episodes" : "--steps-per-round",
                      most_steps));
}

}  // namespace prl
