// The run record: one JSON document with everything about a run, so that tables and plots are made from records alone.
// The schema is docs/run-record.schema.json; a version changes with its meaning.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "runner/config/option.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/io/machine.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

inline constexpr int kSchemaVersion = 1;
// Of `prl train`. Version 1 may count the lags of asynchronous on-policy runs in rollouts, and version 2 counts rounds.
inline constexpr int kTrainRecordVersion = 2;

// What a file of a record holds. Bytes of file names that are no UTF-8 are replaced: JSON has none.
inline std::string text_of(const Json& record) {
  return record.dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
}

// Commit, digest of the sources, compiler, flags, libraries.
Json build_json();
Json machine_json(const Machine& machine);
Json configuration_json(RunConfiguration configuration);
// These two leave out what a shared file must not hold (redaction.hpp): of the names and arguments in a configuration,
// and of a record's error and warnings, which may quote the run's `arguments`.
Json redacted_configuration(Json configuration);
Json redacted_messages(Json record, const std::vector<std::string>& arguments);
// All settings of rule and network by name.
Json settings_json(RuleSetting rule, NetworkSpec network);

// What a reader of a run with that many workers should know.
Json warnings_json(bool oversubscribed, int workers, const Machine& machine);

// What every training record begins with.
Json record_header(const std::string& command, Json configuration, const Machine& machine);

// The whole record of a training run. `command` is the command line as given.
Json record_json(const std::string& command, const RunConfiguration& configuration, const Machine& machine,
                 const TrainingResult& result);

// `held` is the point at which the run held its target, or null.
Json target_json(double target, const CurvePoint* held);

Json final_evaluation_json(const Evaluation& evaluation, EvaluationAction action);

// Each agent's mean return, by its name.
Json agent_returns_json(const EnvironmentInfo& info, const Evaluation& evaluation);

}  // namespace prl
