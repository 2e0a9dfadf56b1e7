// The log of --tensorboard.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "runner/loop/training_run.hpp"

namespace prl {

// Scalars in TensorBoard's event file format: records with masked CRC-32C sums, each an Event protocol buffer.
class EventFile {
 public:
  using Scalars = std::vector<std::pair<std::string, double>>;

  // Makes the folder, and a new file in it. Throws std::runtime_error.
  explicit EventFile(const std::filesystem::path& folder);

  // Writes scalars, which readers see at once. A failure gives one warning and does not end the run.
  void write(long step, const Scalars& scalars);
  // Tells readers to drop what earlier files of the folder hold from this step on.
  void mark_restart(long step);

 private:
  void write_event(const std::string& fields);

  std::filesystem::path path_;
  std::ofstream file_;
};

// The log is written at each evaluation and at the rounds whose diagnostics are recorded.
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
