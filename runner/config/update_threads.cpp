#include "runner/config/update_threads.hpp"

#include <variant>

#include "algorithms/networks/backpropagation.hpp"

namespace prl {
namespace {

bool asks_for_autograd(RuleSetting rule) {
  for (const SettingField& field : fields_of(rule)) {
    if (field.name != "backpropagation") continue;
    return static_cast<Backpropagation>(std::get<ChoiceField>(field.value).index()) == Backpropagation::kAutograd;
  }
  return false;
}

}  // namespace

std::string_view why_passes_are_whole(const RunConfiguration& c) {
  if (c.network.module != nullptr) return "prl cannot divide the passes of your own module among threads";
  if (c.network.device != Device::kCpu) return "the GPU computes the gradients";
  if (c.network.recurrent) return "prl cannot divide the passes of an LSTM among threads";
  if (asks_for_autograd(c.rule)) return "prl cannot divide the passes of --backpropagation autograd among threads";
  return "";
}

bool can_share_whole_passes(const RunConfiguration& c, int threads) {
  return c.shards % threads_of_a_part(threads, gradient_parts_of(c.rule, c.network)) == 0;
}

UpdateThreads update_threads_of(const RunConfiguration& c, int threads) {
  int groups = threads;
  while (threads % groups != 0 || !can_share_whole_passes(c, groups)) --groups;
  return {.groups = groups, .group_size = threads / groups};
}

}  // namespace prl
