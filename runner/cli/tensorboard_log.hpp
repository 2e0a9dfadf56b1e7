// The log of --tensorboard, which is written at each evaluation and at the rounds whose diagnostics are recorded.
#pragma once

#include "runner/io/event_file.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

class TensorBoardLog {
 public:
  TensorBoardLog(const std::filesystem::path& folder, const RunConfiguration& configuration);

  void after_round(const TrainingResult& so_far, const Trainer& rounds);

 private:
  EventFile file_;
  long rounds_;
  long written_round_ = -1;
};

}  // namespace prl
