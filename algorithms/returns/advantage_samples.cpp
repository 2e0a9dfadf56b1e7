#include "algorithms/returns/advantage_samples.hpp"

#include <algorithm>
#include <utility>

#include "algorithms/returns/generalised_advantage.hpp"

namespace prl {

AdvantageSampler::AdvantageSampler(NetworkSpec spec, int steps, float gamma, float lambda)
    : spec_(std::move(spec)), gamma_(gamma), lambda_(lambda), advantages_(area(steps, 1)), returns_(area(steps, 1)) {}

int AdvantageSampler::take(const SegmentView& segment, int begin, int end, SampleColumns& samples) {
  const int steps = static_cast<int>(advantages_.size());
  int at = 0;
  for (int environment = begin / steps; environment * steps < end; ++environment) {
    const TrajectoryView trajectory = segment.trajectory(environment - segment.first());
    const int taken = present_steps(trajectory.ends, steps);
    generalised_advantage(trajectory, taken, gamma_, lambda_, advantages_.span(), returns_.span());
    // A shard may begin or end inside an environment's trajectory, where shards do not divide environments.
    const int from = std::max(begin - environment * steps, 0);
    const int to = std::min(end - environment * steps, taken);
    const int count = std::max(0, to - from);
    std::copy_n(trajectory.observations + area(from, spec_.sample_size()), area(count, spec_.sample_size()),
                samples.observations.data() + area(at, spec_.sample_size()));
    std::copy_n(trajectory.actions + area(from, spec_.action_size()), area(count, spec_.action_size()),
                samples.actions.data() + area(at, spec_.action_size()));
    std::copy_n(trajectory.log_probs + from, count, samples.log_probs.data() + at);
    std::copy_n(trajectory.values + from, count, samples.values.data() + at);
    std::copy_n(advantages_.data() + from, count, samples.advantages.data() + at);
    std::copy_n(returns_.data() + from, count, samples.returns.data() + at);
    at += count;
  }
  return at;
}

}  // namespace prl
