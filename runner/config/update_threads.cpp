#include "runner/config/update_threads.hpp"

#include <algorithm>
#include <array>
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

// Whether the threads of the smaller network would mostly wait for the larger one, which is large enough to divide.
bool has_dominant_network(const RunConfiguration& c) {
  // Two threads pass through one such network about 1.5 times as fast as one, and a thread for each network gains 1 / share.
  constexpr double kLeastShare = 0.75;
  constexpr double kFewestParameters = 50'000;
  // SAC's parts take about equally long.
  if (!c.network.has_value_network()) return false;
  const NetworkLayout layout(c.network);
  std::array<double, 2> weights{};
  for (std::size_t stack = 0; stack < layout.stacks.size(); ++stack) {
    for (const DenseLayer& layer : layout.stacks[stack]) weights.at(stack) += static_cast<double>(layer.weight_count());
  }
  const double larger = std::max(weights[0], weights[1]);
  return larger >= kFewestParameters && larger >= kLeastShare * (weights[0] + weights[1]);
}

}  // namespace

std::string_view why_passes_are_whole(const RunConfiguration& c) {
  if (c.network.is_table()) return "a table learns from one transition after the other";
  if (c.network.module != nullptr) return "threads cannot divide the passes of your own module";
  if (c.network.device != Device::kCpu) return "the GPU computes the gradients";
  if (c.network.recurrent) return "threads cannot divide the passes of an LSTM";
  if (asks_for_autograd(c.rule)) return "threads cannot divide the passes of --backpropagation autograd";
  return "";
}

bool can_share_whole_passes(const RunConfiguration& c, int threads) {
  return c.shards % threads_of_a_part(threads, gradient_parts_of(c.rule, c.network)) == 0;
}

UpdateThreads update_threads_of(const RunConfiguration& c, int threads) {
  int groups = threads;
  while (!can_share_whole_passes(c, groups)) --groups;
  // A user who asks for one thread for each network gets that.
  const bool may_choose = why_passes_are_whole(c).empty() && c.shards == 1 && (c.auto_workers || groups < threads);
  if (may_choose && groups > 1 && has_dominant_network(c)) groups = 1;
  return {threads, groups};
}

}  // namespace prl
