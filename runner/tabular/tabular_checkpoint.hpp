// Checkpoints of runs on tables (runner/io/checkpoint_file.hpp), written after looks and at the end.
//
// A run in lock-step that goes on from one ends in the bits of a run that was never interrupted: where rows are divided or
// one learns for all, with any number of workers, else with as many. It may go on for more steps than it was begun with,
// because nothing depends on their number. A table that all write freely goes on from what was in it at the look, while
// the others went on, with as many workers; its agents begin new episodes, with empty replays.
#pragma once

#include <cstdint>
#include <functional>

#include "core/run_state.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

class TabularCheckpoint {
 public:
  // That of --resume. Throws UsageError where it is of another run.
  explicit TabularCheckpoint(const TabularConfiguration& configuration);

  // Curve, seconds and counts until then.
  const TabularResult& reached() const { return reached_; }
  // Whether the saved table is `q`, as it is for a policy that was saved with the checkpoint.
  bool has_values(std::span<const float> q) const;
  void copy_to(const std::filesystem::path& path) const { file_->copy_to(path); }
  void restore(const RunState& state) const { file_->restore(state); }

 private:
  std::shared_ptr<const CheckpointFile> file_;
  TabularResult reached_;
};

// With the checkpoint of --resume read, if there is one. Throws as TabularCheckpoint does.
TabularConfiguration going_on(TabularConfiguration configuration);

// What a run that goes on had before; of one that begins nothing, and `state` stays as it is.
TabularResult reached_before(const TabularConfiguration& configuration);
void restore_state(const TabularConfiguration& configuration, const RunState& state);

// Writes --checkpoint from `state` and the result as of the last look, unless the run has come as near as was asked for:
// it would go on beyond its end. A failure goes to the result's output_errors.
void save_checkpoint(const TabularParts& parts, const RunState& state);

// Where all workers share one table: before they begin, and on worker 0 after that many looks. `add_more` adds what
// else the next steps depend on.
void restore_shared_table(const TabularParts& parts);
void keep_shared_table(const TabularParts& parts, std::uint64_t looks,
                       const std::function<void(RunState& state)>& add_more = {});

// The same once the run has ended or was stopped, and its result has the steps and this process's seconds.
void save_last_checkpoint(const TabularParts& parts, const RunState& state);
void keep_last_shared_table(const TabularParts& parts, const std::function<void(RunState& state)>& add_more = {});

}  // namespace prl
