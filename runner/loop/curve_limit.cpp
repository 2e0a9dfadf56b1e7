#include "runner/loop/curve_limit.hpp"

namespace prl {

void limit_curve(TrainingResult& result, int limit) {
  std::vector<CurvePoint>& curve = result.curve;
  const long stride = stride_of(result.counted_rounds(), limit);
  const bool all = stride != stride_of(result.counted_rounds() - 1, limit);
  const auto continues = [&](std::size_t a, std::size_t b) {
    return !curve[a].evaluation && (curve[a].round - 1) / stride == (curve[b].round - 1) / stride;
  };
  const auto move = [&](std::size_t a, std::size_t b) {
    curve[a] = std::move(curve[b]);
    result.rounds[a] = result.rounds[b];
  };
  const auto absorb = [&](std::size_t a, std::size_t b) {
    curve[b].training_episodes += curve[a].training_episodes;
    curve[b].training_return_sum += curve[a].training_return_sum;
    curve[b].busiest_worker_steps += curve[a].busiest_worker_steps;
    result.rounds[b].add(result.rounds[a]);
    move(a, b);
  };
  curve.resize(merge_neighbours(curve.size(), all, continues, absorb, move));
  result.rounds.resize(curve.size());
  keep_last_of_strides(result.divisions, &Division::round, stride, all);
}

}  // namespace prl
