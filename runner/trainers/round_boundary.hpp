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

  // Copies the environments' states and returns after a whole round, without allocating.
  void mark(const SegmentView& segment, EpisodeReturns& episodes);
  // Takes the rewards of an interrupted round out of the episodes under way.
  void rewind(EpisodeReturns& episodes) const;
  // Adds the copied states to a checkpoint. Before the first round there are none, since the seed defines the start.
  void add_to(RunState& state) const;

 private:
  int all_environments_;
  std::vector<double> returns_;
  AlignedBuffer<std::byte> blocks_;
  SegmentView states_;
  bool marked_ = false;
};

}  // namespace prl
