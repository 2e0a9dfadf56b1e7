#include "runner/cli/learner_report.hpp"

#include <fmt/format.h>

#include "runner/config/update_threads.hpp"

namespace prl {

void print_learner_limit(const RunConfiguration& c) {
  if (c.network.is_table()) return;
  const std::string_view obstacle = why_passes_are_whole(c);
  const bool asks_for_threads = c.auto_workers || (c.learner_threads > 1 && c.agreement == Agreement::kNone);
  if (obstacle.empty() || !asks_for_threads || c.network.device != Device::kCpu) return;
  fmt::print("  learner     each network and shard gets one thread at most, because\n              {}\n", obstacle);
}

}  // namespace prl
