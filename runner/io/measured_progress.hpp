// What a run has measured so far, as JSON that gives the same numbers back: for runs that go on from a checkpoint.
#pragma once

#include "runner/io/growing_list.hpp"
#include "runner/io/run_record.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// Of whole rounds; what is known only at a run's end is left out. What grows with the rounds goes into `lists`.
Json progress_json(const TrainingResult& result, GrowingLists& lists);

// Throws nlohmann::json::exception.
TrainingResult progress_from(const Json& json);

}  // namespace prl
