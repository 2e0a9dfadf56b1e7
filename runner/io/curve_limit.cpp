#include "runner/io/curve_limit.hpp"

#include <utility>

namespace prl {
namespace {

long stride_of(long count, int limit) {
  long stride = 1;
  while (limit > 0 && count > limit * stride) stride *= 2;
  return stride;
}

// Calls absorb(a, b) where element b continues a, and move(a, b) to close gaps; returns the new size. Unless `all` are
// due, only the last two are looked at.
template <typename Continues, typename Absorb, typename Move>
std::size_t merge(std::size_t size, bool all, const Continues& continues, const Absorb& absorb, const Move& move) {
  if (size < 2) return size;
  std::size_t last = all ? 0 : size - 2;
  for (std::size_t next = last + 1; next < size; ++next) {
    if (continues(last, next)) {
      absorb(last, next);
    } else if (++last != next) {
      move(last, next);
    }
  }
  return last + 1;
}

// Of the elements whose numbers, from 1, fall into one stride, the last stays.
template <typename Element>
void keep_last_of_strides(std::vector<Element>& elements, long Element::*number, long stride, bool all) {
  const auto same = [&](std::size_t a, std::size_t b) {
    return (elements[a].*number - 1) / stride == (elements[b].*number - 1) / stride;
  };
  const auto move = [&](std::size_t a, std::size_t b) { elements[a] = std::move(elements[b]); };
  elements.resize(merge(elements.size(), all, same, move, move));
}

}  // namespace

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
  curve.resize(merge(curve.size(), all, continues, absorb, move));
  result.rounds.resize(curve.size());
  keep_last_of_strides(result.divisions, &Division::round, stride, all);
}

void limit_curve(TabularResult& result, int limit) {
  const long stride = stride_of(result.looks(), limit);
  keep_last_of_strides(result.curve, &TabularPoint::look, stride, stride != stride_of(result.looks() - 1, limit));
}

}  // namespace prl
