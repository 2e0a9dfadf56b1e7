// Keeps a run's curve, and with it its memory, record and checkpoints, within --record-points.
//
// Whenever the limit is passed, a point comes to stand for twice as many rounds. That depends only on the rounds so far,
// so an interrupted run has all its detail and a resumed run has the curve of one that was never interrupted.
#pragma once

#include "runner/tabular/tabular_run.hpp"
#include "runner/trainers/training_run.hpp"

namespace prl {

// Call it after each new point; a `limit` of 0 keeps all. Seconds, episodes and returns of merged rounds are summed. An
// evaluation always ends a point, so none is lost.
void limit_curve(TrainingResult& result, int limit);

// Errors cannot be summed: evenly spaced looks stay, and the newest.
void limit_curve(TabularResult& result, int limit);

}  // namespace prl
