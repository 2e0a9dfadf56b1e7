// A worker's environments as they stood after the last whole round. A round that is interrupted has already stepped some of
// them, so a checkpoint takes their states from here. Does nothing in a run without --checkpoint.
#pragma once

#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "core/run_state.hpp"
#include "parallel/collect/collector.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

class RoundBoundary {
 public:
  RoundBoundary(const RunConfiguration& configuration, EnvironmentRange own);

  // After a whole round. Does not allocate.
  void mark(const SegmentView& segment, EpisodeReturns& episodes);
  // Takes the rewards of an interrupted round out of the episodes under way.
  void rewind(EpisodeReturns& episodes) const;
  // Before the first round there is nothing to add: the seed defines the start.
  void add_to(RunState& state) const;

 private:
  int all_environments_;
  std::vector<double> returns_;
  AlignedBuffer<std::byte> blocks_;
  SegmentView states_;
  bool marked_ = false;
};

}  // namespace prl
