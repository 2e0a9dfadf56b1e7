// The files of a training run. However the run ends, finish() writes its last good state to all of them.
// A run that is cut short before it finishes a round replaces no file.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "runner/cli/contention_report.hpp"
#include "runner/io/growing_list.hpp"
#include "runner/io/output_files.hpp"
#include "runner/io/policy_file.hpp"
#include "runner/io/run_record.hpp"
#include "runner/loop/accounting.hpp"

namespace prl {

class RunOutputs {
 public:
  // The configuration must outlive this object. `command` is the command line for the record.
  RunOutputs(const RunConfiguration& configuration, std::string command);

  // Throws std::runtime_error for a file that could not be written, so that no run is spent on it.
  void check() const;

  // Prints a warning and adds it to the record.
  void warn(const std::string& text);

  void after_evaluation(const Evaluation& evaluation, std::span<const float> parameters);
  // `rounds_done` counts warm-up rounds too. Throws WorkerDied.
  void after_round(long rounds_done, const TrainingResult& so_far, Trainer& rounds);
  // `error` says why the run failed; empty if it did not.
  void finish(const TrainingResult& result, Trainer& rounds, const std::string& error);
  // The accounts are known only after the workers have ended. complete_record() writes them.
  void add_accounting(const Accounting& accounting);
  // Writes the record again if the error or the warnings of other ranks have changed it.
  void complete_record(const std::string& error);

  OutputErrors& errors() { return errors_; }
  const ContentionReport& contention() const { return contention_; }

 private:
  Policy policy_of(std::span<const float> parameters) const;
  void adopt_continued_files();
  void write_policy(const std::filesystem::path& file, const Policy& policy);
  void write_whole_checkpoint(const TrainingResult& so_far, Trainer& rounds);
  void save_last_checkpoint(const TrainingResult& result, Trainer& rounds);
  // Throws std::runtime_error if a user's module has changed in a way that the saved files do not hold.
  void check_saved_module(std::span<const float> parameters);

  const OutputSetting& files_;
  const RunConfiguration& configuration_;
  std::string command_;
  std::vector<std::string> warnings_;
  OutputErrors errors_;
  EarlierFiles earlier_;
  GrowingLists lists_;
  Json record_;
  bool record_written_ = false;
  long rounds_done_;
  std::optional<long> checkpoint_round_;  // the round of the last checkpoint that this process wrote
  std::optional<double> best_return_;
  std::optional<Policy> unsaved_best_;
  ContentionReport contention_{configuration_};
};

}  // namespace prl
