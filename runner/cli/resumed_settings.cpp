#include <fmt/format.h>

#include <algorithm>

#include "runner/cli/train_request.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/measured_progress.hpp"
#include "runner/io/saved_arguments.hpp"
#include "runner/io/stored_options.hpp"
#include "runner/loop/target_return.hpp"

namespace prl {
namespace {

// A file must not make prl run code that the user has not named.
void require_named_code(const Json& header, const Settings& typed) {
  const Json& environment = header.at("settings").at("/environment");
  if (!typed.has("--env") && is_python_environment(environment.get<std::string>())) {
    throw UsageError(
        fmt::format("the checkpoint is of a Python environment, which runs only when you name it: give --env {}{}",
                    saved_word(environment.get<std::string>()),
                    arguments_to_repeat(kEnvironmentArgument, stored_arguments(header, "environment_arguments"))));
  }
  const Json module = header.at("settings").value("/network", Json());
  require(!module.is_null() || !typed.has("--network"),
          "the checkpoint is of one of prl's own networks: omit --network");
  require(module.is_null() || typed.has("--network"),
          fmt::format("the checkpoint is of a PyTorch module, which runs only when you name it: give --network {}",
                      module.is_null() ? "" : saved_word(module.get<std::string>())));
}

// Whether the command lengthens a run that holds its target. With that target the run would train no further.
bool extends_solved_run(const Json& header, const Settings& stored, const Settings& typed) {
  if (!stored.has("--stop-at-return")) return false;
  const long steps = stored.get<long>("--steps").value_or(0);
  const bool has_more_steps = typed.get<long>("--steps").value_or(0) > steps;
  // A table that does not learn from rollouts has no rounds, and counts its evaluations itself.
  if (!header.at("settings").contains("/steps_per_round")) {
    return has_more_steps && header.at("measured").value("evaluations_at_target", 0) >= kEvaluationsInARow;
  }
  RunConfiguration saved;
  saved.rounds = steps / std::max(1L, stored.get<long>("--steps-per-round").value_or(1));
  if (!has_more_steps && typed.get<long>("--rounds").value_or(0) <= saved.rounds) return false;
  saved.evaluation.every_rounds = std::max(1, stored.get<int>("--evaluate-every").value_or(1));
  saved.evaluation.stop_at_return = stored.get<double>("--stop-at-return");
  return point_that_holds_target(saved, progress_from(header.at("measured")).curve) != nullptr;
}

// Drops what the stored run had derived from other options, so that it follows those that the command changes.
void loosen_mode(const Json& header, const Settings& typed, Settings& stored) {
  const Json& options = header.at("options");
  if (options.value("shared_evaluation", false)) stored.erase("--evaluation-threads");
  if (typed.text("--device") == "cpu" && stored.text("--collect") != "gpu") stored.erase("--gpu-kernels");
  if (stored.text("--collect") == "serial") stored.erase("--collect");
  // The threads of --workers auto follow the machine on which the run goes on.
  const bool is_exact = header.at("settings").value("/agreement", "") == "none";
  if (!options.value("auto_workers", false) && !(typed.text("--workers") == "auto" && is_exact)) return;
  stored.set("--workers", "auto", Source::kCheckpoint);
  // An exact mode gives the same result with any values of these options.
  for (const char* option : {"--collect", "--learner-threads", "--agreement", "--all-reduce", "--inference",
                             "--broadcast", "--grain", "--threads-per-worker", "--balance"}) {
    stored.erase(option);
  }
}

// Typed arguments come later and so prevail. Checkpoint refuses a command that has only some of the texts.
void add_saved_arguments(const char* option, const std::vector<std::string>& saved, const Settings& typed,
                         Settings& stored) {
  if (!typed.has(option)) require_text_arguments(option, saved, {});
  const std::vector<std::string> supplied = arguments_without_text(saved);
  if (!supplied.empty()) stored.entries[option] = {supplied, Source::kCheckpoint};
}

}  // namespace

Settings resumed_settings(const OptionList& options, const Json& header, const Settings& typed) {
  Settings stored = stored_settings(options, header);
  const auto differs = [&](const char* option) {
    return typed.has(option) && typed.text(option) != stored.text(option);
  };
  if (differs("--algorithm") || typed.has("--learner-from")) return {};
  require_named_code(header, typed);

  // Naming the run's own preset means the saved values, even if the preset has changed since.
  const bool has_other_preset = differs("--preset");
  for (const Option& option : options.rows) {
    if (option.is_hyperparameter() && has_other_preset) stored.erase(option.name);
    if (option.resume == Resume::kWithMode && typed.has("--collect")) stored.erase(option.name);
  }
  if (!typed.has("--collect")) loosen_mode(header, typed, stored);
  // The saved lag is the one that a pipeline has by itself.
  if ((typed.has("--schedule") ? typed : stored).text("--schedule") == "pipelined") stored.erase("--lag");
  if (extends_solved_run(header, stored, typed)) stored.erase("--stop-at-return");
  if (header.at("settings").contains("/hyperparameters/episodes")) stored.erase("--steps-per-round");
  if (!typed.has("--checkpoint")) stored.erase("--checkpoint-every");

  // A Python environment keeps the masks and images that the saved run found. A checkpoint without them had neither.
  if (is_python_environment(stored.text("--env"))) {
    if (!stored.has("--action-masks")) stored.set("--action-masks", false, Source::kCheckpoint);
    if (!stored.has("--images")) stored.set("--images", "whole", Source::kCheckpoint);
  } else {
    stored.erase("--action-masks");
    stored.erase("--images");
  }
  add_saved_arguments(kEnvironmentArgument, stored_arguments(header, "environment_arguments"), typed, stored);
  add_saved_arguments(kNetworkArgument, stored_arguments(header, "network_arguments"), typed, stored);
  return stored;
}

}  // namespace prl
