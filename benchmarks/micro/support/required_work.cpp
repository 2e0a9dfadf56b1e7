#include "benchmarks/micro/support/required_work.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/numerics/matrix_product.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

// A filter's weights count once for each place that it is applied to.
double weights_of(const Convolution& layer) { return static_cast<double>(layer.activations) * layer.filters.inputs; }

double weights_of(const NetworkLayout& layout) {
  auto weights = static_cast<double>(layout.policy_head.weight_count() + layout.value_head.weight_count());
  for (const auto& layers : layout.stacks) {
    for (const DenseLayer& layer : layers) weights += static_cast<double>(layer.weight_count());
  }
  for (const LstmLayer& core : layout.cores) weights += 2.0 * static_cast<double>(core.hidden.weight_count());
  for (const Convolution& layer : layout.convolutions) weights += weights_of(layer);
  return weights;
}

double take_computed_share() {
  const TermCounts terms = std::exchange(terms_of_thread, {});
  if (terms.skipped == 0) return 1.0;
  return static_cast<double>(terms.computed) / static_cast<double>(terms.computed + terms.skipped);
}

}  // namespace

void require(benchmark::State& state, RequiredWork work) {
  work.flops *= take_computed_share();
  const double threads = state.threads();
  const std::pair<const char*, double> parts[] = {{"flops", work.flops},
                                                  {"read_bytes", work.read_bytes},
                                                  {"written_bytes", work.written_bytes},
                                                  {"random_lines", work.random_lines},
                                                  {"crossing_bytes", work.crossing_bytes},
                                                  {"hand_overs", work.hand_overs},
                                                  {"waiting_seconds", work.waiting_seconds},
                                                  {"overlapped_waiting_seconds", work.overlapped_waiting_seconds}};
  const auto count = [&state](const char* name, double value) {
    if (value > 0.0) state.counters[std::string("work_") + name] = {value, benchmark::Counter::kAvgThreads};
  };
  for (const auto& [name, value] : parts) count(name, value / threads);
  count("span_bytes", work.span_bytes);
  count("cores", std::max(work.cores, cores_at_work(state.threads())));
}

int cores_at_work(int workers) { return std::min(workers, usable_cores()); }

double forward_flops(const NetworkLayout& layout) { return 2.0 * weights_of(layout); }

double gradient_flops(const NetworkLayout& layout) {
  double first_weights = 0.0;
  for (const auto& layers : layout.stacks) first_weights += static_cast<double>(layers.front().weight_count());
  if (layout.spec.image) first_weights = weights_of(layout.convolutions.front());
  return 6.0 * weights_of(layout) - 2.0 * first_weights;
}

}  // namespace prl
