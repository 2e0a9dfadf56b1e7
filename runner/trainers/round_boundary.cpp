#include "runner/trainers/round_boundary.hpp"

#include <algorithm>

#include "runner/io/checkpoint.hpp"

namespace prl {

RoundBoundary::RoundBoundary(const RunConfiguration& configuration, EnvironmentRange own)
    : all_environments_(configuration.environments) {
  if (configuration.checkpoint.file.empty()) return;
  const SegmentLayout layout{.steps = 1,
                             .state_bytes = segment_layout(configuration).state_bytes,
                             .recurrent_size = configuration.network.state_size()};
  returns_.resize(static_cast<std::size_t>(own.count));
  blocks_ = AlignedBuffer<std::byte>(layout.block_bytes() * returns_.size());
  states_ = SegmentView(layout, blocks_.data(), own.first, own.count);
}

void RoundBoundary::mark(const SegmentView& segment, EpisodeReturns& episodes) {
  if (returns_.empty()) return;
  std::copy_n(episodes.running().begin(), returns_.size(), returns_.begin());
  for (int i = 0; i < states_.count(); ++i) {
    std::copy_n(segment.trajectory(i).kept_state, states_.layout().state_bytes, states_.trajectory(i).kept_state);
    if (states_.layout().state_bytes == 0) continue;
    std::copy_n(segment.trajectory(i).last_state, states_.layout().recurrent_size, states_.trajectory(i).last_state);
  }
  marked_ = true;
}

void RoundBoundary::rewind(EpisodeReturns& episodes) const {
  std::copy(returns_.begin(), returns_.end(), episodes.running().begin());
}

void RoundBoundary::add_to(RunState& state) const {
  if (marked_) add_environments(states_, all_environments_, state);
}

}  // namespace prl
