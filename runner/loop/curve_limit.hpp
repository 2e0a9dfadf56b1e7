// Keeps a run's curve, and with it its memory, record and checkpoints, within --record-points.
//
// Whenever the limit is passed, a point comes to stand for twice as many rounds. That depends only on the rounds so far,
// so an interrupted run has all its detail and a resumed run has the curve of one that was never interrupted.
#pragma once

#include <utility>
#include <vector>

#include "runner/loop/training_run.hpp"

namespace prl {

// Keeps the curve within `limit` points after a point was added; 0 keeps all. The seconds, episodes and returns of merged
// rounds are summed. An evaluation always ends a point, so none is lost.
void limit_curve(TrainingResult& result, int limit);

// The number of rounds that one point stands for, in a run of `count` rounds.
inline long stride_of(long count, int limit) {
  long stride = 1;
  while (limit > 0 && count > limit * stride) stride *= 2;
  return stride;
}

// Calls absorb(a, b) where element b continues element a, and move(a, b) to close the gaps. Returns the new size.
// Only the last two elements are examined, unless `all` is set.
template <typename Continues, typename Absorb, typename Move>
std::size_t merge_neighbours(std::size_t size, bool all, const Continues& continues, const Absorb& absorb,
                             const Move& move) {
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

// Keeps the last of the elements whose numbers, counted from 1, fall into one stride.
template <typename Element>
void keep_last_of_strides(std::vector<Element>& elements, long Element::*number, long stride, bool all) {
  const auto same = [&](std::size_t a, std::size_t b) {
    return (elements[a].*number - 1) / stride == (elements[b].*number - 1) / stride;
  };
  const auto move = [&](std::size_t a, std::size_t b) { elements[a] = std::move(elements[b]); };
  elements.resize(merge_neighbours(elements.size(), all, same, move, move));
}

}  // namespace prl
