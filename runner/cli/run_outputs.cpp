#include "runner/cli/run_outputs.hpp"

#include <algorithm>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "core/simulator.hpp"
#include "envs/external/python_module.hpp"
#include "envs/runtime/environment_warnings.hpp"
#include "runner/cli/rollout_hints.hpp"
#include "runner/io/accounting_record.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/loop/run_evaluation.hpp"

namespace prl {
namespace {

// The best return before the run was resumed. It is read from the policy file, since the checkpoint may be older.
std::optional<double> best_return_before(const std::filesystem::path& file, const RunConfiguration& c) {
  if (file.empty() || !c.checkpoint.resumed) return std::nullopt;
  try {
    const Policy best = load_policy(file);
    return same_environment(best.environment, c.environment) ? best.evaluation_return : std::nullopt;
  } catch (const UsageError&) {
    return std::nullopt;
  }
}

}  // namespace

RunOutputs::RunOutputs(const TrainOptions& options, const RunConfiguration& configuration, std::string command)
    : options_(options),
      configuration_(configuration),
      command_(std::move(command)),
      rounds_done_(rounds_done_before(configuration)),
      best_return_(best_return_before(options.save_best_policy, configuration)) {}

void RunOutputs::check() const {
  for (const std::filesystem::path& file : {options_.record, options_.save_policy, options_.save_best_policy,
                                            options_.trace, configuration_.checkpoint.file}) {
    if (!file.empty()) check_writable(file);
  }
}

void RunOutputs::warn(const std::string& text) {
  print_warning(text);
  warnings_.push_back(text);
}

Policy RunOutputs::policy_of(std::span<const float> parameters) const {
  const RunConfiguration& c = configuration_;
  const std::span<const float> acting = parameters.first(NetworkLayout(c.network).acting_count);
  std::optional<bool> dueling;
  if (!samples_actions(c) && !c.network.is_table()) dueling = exploration_of(c.rule, c.environments).dueling;
  return {.environment = c.environment,
          .network = c.network,
          .parameters = {acting.begin(), acting.end()},
          .action_values = !samples_actions(c),
          .environment_arguments = c.environment_options.keyword_arguments(),
          .max_episode_steps = c.environment_options.max_episode_steps,
          .action_space = environment_of(c).info().action_space,
          .rescaled_actions = c.environment_options.rescale_actions,
          .observation_parts = environment_of(c).info().observation_parts,
          .ignored_keys = c.environment_options.ignored_keys,
          .evaluation_instances = is_python_environment(c.environment) ? evaluation_instances(c) : 0,
          .dueling = dueling};
}

void RunOutputs::after_evaluation(const Evaluation& evaluation, std::span<const float> parameters) {
  if (options_.save_best_policy.empty() || (best_return_ && evaluation.mean() <= *best_return_)) return;
  if (!all_finite(parameters)) return;
  Policy best = policy_of(parameters);
  best.evaluation_return = best_return_ = evaluation.mean();
  unsaved_best_.reset();
  if (!errors_.attempt_for_now([&] { save_policy(options_.save_best_policy, best); })) unsaved_best_ = std::move(best);
}

void RunOutputs::after_round(long rounds_done, const TrainingResult& so_far, RoundRunner& rounds) {
  const RunConfiguration& c = configuration_;
  rounds_done_ = rounds_done;
  contention_.read_if_due();
  if (!c.checkpoint.periodic_after(rounds_done)) return;
  rounds.pause();
  const UntimedScope saving;
  // Asynchronous learners have gone on since the round was checked.
  if (mode_of(c).asynchronous && !all_finite(rounds.parameters())) return;
  if (errors_.attempt_for_now([&] { save_checkpoint(c.checkpoint.file, c, {rounds_done, so_far}, rounds); })) {
    checkpoint_round_ = rounds_done;
  }
}

void RunOutputs::save_last_checkpoint(const TrainingResult& result, RoundRunner& rounds) const {
  const RunConfiguration& c = configuration_;
  if (c.checkpoint.file.empty() || checkpoint_round_ == rounds_done_) return;
  if (c.checkpoint.resumed && rounds_done_ == rounds_done_before(c)) {
    c.checkpoint.resumed->copy_to(c.checkpoint.file);
  } else if (!result.learner_lost) {
    save_checkpoint(c.checkpoint.file, c, {rounds_done_, result}, rounds);
  } else if (!checkpoint_round_) {
    // A periodic checkpoint is whole, and no older than the user has allowed.
    save_parameters_checkpoint(c.checkpoint.file, c, {rounds_done_, result});
  }
}

void RunOutputs::check_saved_module(std::span<const float> parameters) {
  const PythonModule* const module = python_module_of(configuration_.network);
  const bool saves =
      !options_.save_policy.empty() || !options_.save_best_policy.empty() || !configuration_.checkpoint.file.empty();
  if (module == nullptr || !saves) return;
  ModuleDescription trained = module->description();
  try {
    const ModuleComparison comparison = module->compare(trained.probe);
    if (!comparison.differs()) return;
    trained.probe = comparison.probe();
  } catch (const EnvironmentStopped&) {
    return;
  }
  if (!options_.save_policy.empty()) {
    // With the probe of the trained module, whoever loads the policy is told as well.
    Policy policy = policy_of(parameters);
    policy.network.module = std::make_shared<NetworkModule>(trained);
    save_policy(options_.save_policy, policy);
  }
  warnings_.push_back("--network " + trained.name +
                      ": the weights are saved, but will compute something else when they are loaded, because the "
                      "module has changed in training: let forward() keep no counter, statistics or other state");
  throw std::runtime_error(warnings_.back());
}

void RunOutputs::finish(const TrainingResult& result, RoundRunner& rounds, const std::string& error) {
  // An untrained policy is not worth the file that it would replace.
  if (error.empty() || rounds_done_ > 0) {
    if (!options_.save_policy.empty()) {
      errors_.attempt([&] { save_policy(options_.save_policy, policy_of(result.parameters)); });
    }
    errors_.attempt([&] { save_last_checkpoint(result, rounds); });
  }
  if (unsaved_best_) errors_.attempt([&, &best = *unsaved_best_] { save_policy(options_.save_best_policy, best); });
  if (error.empty() && !result.interrupted) errors_.attempt([&] { check_saved_module(result.parameters); });
  if (steps_blocked(configuration_, result, contention_.total())) contention_.advise_no_fewer_threads();
  if (options_.record.empty()) return;
  errors_.attempt([&] {
    record_ = record_json(command_, configuration_, describe_machine(), result);
    contention_.add_to(record_);
    for (const std::string& warning : warnings_) record_["warnings"].push_back(warning);
  });
  complete_record(error);
}

void RunOutputs::add_accounting(const Accounting& accounting) {
  if (record_.is_null()) return;
  record_["accounting"] = accounting_json(accounting);
  record_written_ = false;
}

void RunOutputs::complete_record(const std::string& error) {
  if (record_.is_null()) return;
  bool changed = !std::exchange(record_written_, true) || error != record_.value("error", "");
  if (!error.empty()) record_["error"] = error;
  Json& told = record_["warnings"];
  if (const EnvironmentWarnings* const noticed = environment_of(configuration_).warnings()) {
    for (const std::string& warning : noticed->all()) {
      if (std::find(told.begin(), told.end(), warning) != told.end()) continue;
      told.push_back(warning);
      changed = true;
    }
  }
  if (changed) errors_.attempt([&] { write_file_atomically(options_.record, text_of(record_)); });
}

}  // namespace prl
