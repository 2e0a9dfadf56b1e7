// Checkpoints of runs. A run in lock-step, or pipelined, that goes on from one ends in the bits of a run that was never
// interrupted. With a central learner, or gradients added up in the order of the shards, it may go on with any number of
// workers, threads or ranks; workers that learn by themselves, or encode their gradients, go on each with its own. A
// free-running run goes on from what its learners had, in new episodes, and promises no bits.
//
// A pipeline is kept as the lag of one round that it equals: the round under way is collected again. checkpoint_file.hpp has
// the file's form; runs on tables have tabular/tabular_checkpoint.hpp.
#pragma once

#include <filesystem>
#include <memory>

#include "core/environment_states.hpp"
#include "core/rollouts/segment.hpp"
#include "core/run_state.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/loop/trainer.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// Items that are one thing whoever holds their parts: the parameters that a run evaluates, the environments' states, and
// the returns of their episodes under way.
inline constexpr const char* kKeptParameters = "parameters";
inline constexpr const char* kKeptEnvironments = "environments";
inline constexpr const char* kKeptReturns = "returns under way";

// Adds the states of the segment's environments, which are some of `environments`, where it keeps them.
void add_environments(const SegmentView& segment, int environments, RunState& state);

// Replaces `path`. All checkpoints of a run share its `lists`. Throws std::runtime_error.
void save_checkpoint(const std::filesystem::path& path, const RunConfiguration& configuration, long rounds_done,
                     const TrainingResult& so_far, Trainer& rounds, GrowingLists& lists);

// The same with nothing of the learner but the result's parameters, for a run whose other state is lost.
void save_parameters_checkpoint(const std::filesystem::path& path, const RunConfiguration& configuration,
                                RunStart reached);

// Which of a configuration's files, and so what for: to go on with the run, or for the learner of another.
enum class CheckpointUse { kResume, kLearnerFrom };

class Checkpoint {
 public:
  // Throws UsageError where the file is of a run whose bits `configuration` does not define.
  // Of a learner that is taken over only rule and environment have to be the same, and a
  // run that takes one over goes on from its own checkpoint with other rule options and another seed if it likes.
  Checkpoint(CheckpointUse use, const RunConfiguration& configuration);

  // What was done and measured until then.
  const RunStart& reached() const { return reached_; }
  // What the run's actors start from.
  std::shared_ptr<const EnvironmentStates> environments() const { return environments_; }
  // Overwrites what the pieces are of. Throws UsageError if the file has no such items.
  void restore(const RunState& state) const;
  // Then restore() leaves all else as it is.
  bool parameters_only() const { return parameters_only_; }
  // Whether the run was trained without the --tau of its command (migrate.cpp).
  bool ignores_tau() const { return ignores_tau_; }
  // Overwrites the parameters and what the optimiser keeps of its gradients; rounds and episodes stay the run's own.
  // Throws UsageError if they are of another network or optimiser.
  void hand_over_learner(Trainer& rounds) const;
  // Whether the saved parameters begin with these, as they do for a policy that was saved with the checkpoint.
  bool has_parameters(std::span<const float> acting) const;
  void copy_to(const std::filesystem::path& path) const { file_->copy_to(path); }

 private:
  std::shared_ptr<const CheckpointFile> file_;
  RunStart reached_;
  bool parameters_only_ = false;
  bool ignores_tau_ = false;
  std::shared_ptr<const EnvironmentStates> environments_;
};

// With the checkpoint of --resume read, if there is one. Throws as Checkpoint does.
RunConfiguration going_on(RunConfiguration configuration);

// What a run that goes on had before; of one that begins nothing, no states and no rounds. restore_state() leaves `state`
// as it is then.
RunStart reached_before(const RunConfiguration& configuration);
long rounds_done_before(const RunConfiguration& configuration);
// Whether the run is resumed without the episodes that were under way.
bool resumes_with_new_episodes(const RunConfiguration& configuration);
// By all workers, in the rounds that count.
std::uint64_t weight_bytes_before(const RunConfiguration& configuration);
std::shared_ptr<const EnvironmentStates> states_before(const RunConfiguration& configuration);
void restore_state(const RunConfiguration& configuration, const RunState& state);

}  // namespace prl
