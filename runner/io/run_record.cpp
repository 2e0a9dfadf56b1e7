#include "runner/io/run_record.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>

#include "algorithms/networks/network_setting.hpp"
#include "device/platform/cuda_device.hpp"
#include "envs/external/python_module.hpp"
#include "runner/config/core_demand.hpp"
#include "runner/config/observation_entries.hpp"
#include "runner/config/option_table.hpp"
#include "runner/io/build_description.hpp"
#include "runner/io/record_sections.hpp"
#include "runner/io/redaction.hpp"
#include "runner/io/stored_options.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

Json communication_json(const CommunicationLedger& ledger) {
  Json json;
  for (int p = 0; p < kPurposeCount; ++p) {
    const auto purpose = static_cast<Purpose>(p);
    const CommunicationCount& count = ledger.of(purpose);
    json[std::string(name_of(purpose))] = {{"bytes", count.bytes},
                                           {"messages", count.messages},
                                           {"transfer_seconds", count.transfer_seconds},
                                           {"waiting_seconds", count.waiting_seconds}};
    if (count.deliveries == 0) continue;
    json[std::string(name_of(purpose))]["mean_delivery_seconds"] =
        count.delivery_seconds / static_cast<double>(count.deliveries);
  }
  return json;
}

Json staleness_json(const TrainingResult& result) {
  Json json = Json::array();
  for (const auto& [lag, segments] : result.lags) json.push_back({{"lag", lag}, {"segments", segments}});
  return json;
}

Json divisions_json(const TrainingResult& result) {
  Json json = Json::array();
  for (const Division& division : result.divisions) {
    json.push_back({{"round", division.round}, {"environments", division.environments}});
  }
  return json;
}

Json replay_json(const ReplayCounts& counts, double seconds) {
  const auto added = static_cast<double>(counts.added);
  const auto sampled = static_cast<double>(counts.sampled);
  Json json = {{"added", counts.added},
               {"sampled", counts.sampled},
               {"size", counts.size},
               {"added_per_second", seconds > 0.0 ? added / seconds : 0.0},
               {"sampled_per_second", seconds > 0.0 ? sampled / seconds : 0.0}};
  json["samples_per_insert"] = counts.added > 0 ? Json(sampled / added) : Json(nullptr);
  return json;
}

Json faults_json(const FaultCounts& faults) {
  return {{"ended", faults.ended},
          {"replaced", faults.replaced},
          {"segments_begun", faults.segments_begun},
          {"segments_lost", faults.segments_lost},
          {"merges_lost", faults.merges_lost}};
}

Json first_episode_json(double solved_return, const std::optional<FirstEpisodeAbove>& first) {
  return {{"return", solved_return},
          {"steps", first ? Json(first->steps) : Json(nullptr)},
          {"seconds", first ? Json(first->seconds) : Json(nullptr)}};
}

Json module_json(const PythonModule& module, const ModeDescriptor& mode) {
  const ModuleFindings& found = module.findings();
  return {{"software", found.software},
          {"parameters", module.description().parameter_count},
          {"constant_bytes", module.description().constants.size()},
          {"block_rows", found.acting_block > 0 ? Json(found.acting_block) : Json(nullptr)},
          {"exact", mode.exact}};
}

// What clocks count in: more digits would be half of a long run's record.
double to_nanoseconds(double seconds) { return std::round(seconds * 1e9) / 1e9; }

Json seconds_json(const TrainingResult& result) {
  const RoundSeconds sum = result.sum();
  Json json = {{"total", result.total_seconds},
               {"collect", sum.collect},
               {"learn", sum.learn},
               {"overlap", sum.overlap},
               {"evaluate", result.evaluate_seconds},
               {"start_up", result.start_up_seconds}};
  json["rounds"] = Json::array();
  for (const RoundSeconds& round : result.rounds) {
    json["rounds"].push_back({{"total", to_nanoseconds(round.total())},
                              {"collect", to_nanoseconds(round.collect)},
                              {"learn", to_nanoseconds(round.learn)},
                              {"overlap", to_nanoseconds(round.overlap)}});
  }
  json["workers"] = Json::array();
  for (const double seconds : result.worker_collect_seconds) json["workers"].push_back({{"collect", seconds}});
  for (const CurvePoint& point : result.curve) {
    if (!point.evaluation) continue;
    const std::optional<double>& ended_at = point.evaluation->ended_at;
    json["evaluated_at"].push_back(ended_at ? Json(*ended_at) : Json(nullptr));
  }
  return json;
}

Json curve_json(const std::vector<CurvePoint>& curve) {
  Json json = Json::array();
  for (const CurvePoint& point : curve) {
    Json entry = {{"round", point.round}, {"steps", point.steps}, {"seconds", to_nanoseconds(point.seconds)}};
    if (point.training_episodes > 0) {
      entry["training_return"] = point.training_return_sum / static_cast<double>(point.training_episodes);
    } else {
      entry["training_return"] = nullptr;
    }
    entry["training_episodes"] = point.training_episodes;
    entry["busiest_worker_steps"] = point.busiest_worker_steps;
    if (point.evaluation) {
      entry["evaluation_return"] = point.evaluation->mean();
      entry["evaluation_standard_error"] = point.evaluation->standard_error();
      if (!point.evaluation->info.empty()) entry["evaluation_info"] = point.evaluation->info;
    }
    if (point.members) {
      entry["disagreement"] = point.members->disagreement;
      entry["weights_bytes_of_all_workers"] = point.members->bytes;
    }
    json.push_back(std::move(entry));
  }
  return json;
}

// What Python has warned of while it made this run's options from Stable-Baselines3's (python/prl/sb3_keywords.py).
Json earlier_warnings() {
  const char* const text = std::getenv("PRL_EARLIER_WARNINGS");
  const Json warnings = Json::parse(text != nullptr ? text : "", nullptr, false);
  const bool sound = warnings.is_array() && std::all_of(warnings.begin(), warnings.end(), std::mem_fn(&Json::is_string));
  return sound ? warnings : Json::array();
}

}  // namespace

Json build_json() {
  const BuildDescription build = describe_build();
  const MpiLibrary mpi = loaded_mpi_library();
  return {{"commit", build.commit},
          {"source_digest", build.source_digest},
          {"compiler", build.compiler},
          {"flags", redacted_text(build.flags)},
          {"build_type", build.type},
          {"instruction_set", describe_machine().instruction_set},
          {"libraries",
           {{"libtorch", build.torch_version},
            {"onetbb", build.tbb_version},
            {"mpi", mpi.version.empty() ? build.mpi_version : mpi.version},
            {"mpi_name", mpi.name},
            {"cuda", std::string(cuda_toolkit_version())}}}};
}

Json machine_json(const Machine& machine) {
  Json caches;
  for (const CacheSize& cache : machine.caches) caches[cache.name + "_bytes"] = cache.bytes;
  Json json = {{"cpu", machine.cpu}, {"usable_cores", machine.usable_cores}, {"physical_cores", machine.physical_cores},
               {"caches", caches},   {"memory_bytes", machine.memory_bytes}, {"kernel", machine.kernel}};
  if (machine.real_cores > 0) json["real_cores"] = machine.real_cores;
  add_core_layout(json);
  return json;
}

Json settings_json(RuleSetting rule, NetworkSpec network) {
  Json json;
  for (const auto& fields : {fields_of(rule), fields_of(network)}) {
    for (const SettingField& field : fields) {
      if (network.module != nullptr && is_setting_of_layers(field.name)) continue;
      json[std::string(field.name)] = value_of(field).current;
    }
  }
  return json;
}

Json agent_returns_json(const EnvironmentInfo& info, const Evaluation& evaluation) {
  Json json = Json::object();
  for (std::size_t i = 0; i < evaluation.agent_returns.size(); ++i) {
    json[i < info.agent_names.size() ? info.agent_names[i] : std::to_string(i)] = evaluation.agent_returns[i];
  }
  return json;
}

Json configuration_json(RunConfiguration c) {
  Json json = recorded_options(options_of(c));
  if (c.auto_workers) json["auto_workers"] = true;
  json["shared_evaluation"] = c.evaluation.shared;
  json["slow_factor"] = c.slow_factor;
  json["hyperparameters"] = settings_json(c.rule, c.network);
  return json;
}

Json redacted_configuration(Json configuration) {
  for (const char* const key : {"environment", "network", "initial_policy", "learner_from"}) {
    if (configuration.value(key, Json()).is_null()) continue;
    configuration[key] = redacted(configuration[key].get<std::string>());
  }
  for (const char* const key : {"environment_arguments", "network_arguments"}) {
    if (configuration.contains(key)) configuration[key] = redacted(configuration[key].get<std::vector<std::string>>());
  }
  return configuration;
}

Json redacted_messages(Json record, const std::vector<std::string>& arguments) {
  if (record.contains("error")) record["error"] = redacted_text(record["error"].get<std::string>(), arguments);
  for (Json& warning : record["warnings"]) warning = redacted_text(warning.get<std::string>(), arguments);
  return record;
}

Json warnings_json(bool oversubscribed, int workers, const Machine& machine) {
  Json json = Json::array();
  if (oversubscribed && ranks_span_hosts()) {
    json.push_back("a host has more busy workers than usable cores: no verdict on scaling");
  } else if (oversubscribed) {
    json.push_back(fmt::format("{} workers on {} usable cores: no verdict on scaling", workers, machine.cores_of_job));
  }
  return json;
}

Json target_json(double target, const CurvePoint* held) {
  return {{"return", target},
          {"held", held != nullptr},
          {"steps", held != nullptr ? Json(held->steps) : Json(nullptr)},
          {"seconds", held != nullptr ? Json(held->seconds) : Json(nullptr)}};
}

Json final_evaluation_json(const Evaluation& evaluation, EvaluationAction action) {
  Json json = {{"episodes", evaluation.returns.size()},
               {"action", name_of(action)},
               {"mean", evaluation.mean()},
               {"standard_error", evaluation.standard_error()},
               {"returns", evaluation.returns}};
  if (!evaluation.info.empty()) json["info"] = evaluation.info;
  return json;
}

Json record_header(const std::string& command, Json configuration, const Machine& machine) {
  return {{"schema_version", kTrainRecordVersion},
          {"kind", "train"},
          {"command", command},
          {"configuration", redacted_configuration(std::move(configuration))},
          {"provenance", build_json()},
          {"machine", machine_json(machine)}};
}

Json record_json(const std::string& command, const RunConfiguration& c, const Machine& machine,
                 const TrainingResult& result) {
  Json configuration = configuration_json(c);
  // A checkpoint stores configuration_json(), and a resumed run must not take the other run's learner again.
  if (!c.checkpoint.learner_from.empty()) configuration["learner_from"] = c.checkpoint.learner_from.string();
  Json json = record_header(command, std::move(configuration), machine);
  const ModeDescriptor& mode = c.mode;
  add_placement(json, mode.uses_mpi);
  if (const EnvironmentInfo info = environment_of(c).info(); !info.built_in) json["simulator"] = info.software;
  if (const PythonModule* const module = python_module_of(c.network)) {
    json["module"] = module_json(*module, mode);
    json["module"]["normalised_entries"] = normalised_entries(environment_of(c).info().observation_parts, c.network);
  }
  json["counts"] = {{"rounds", result.counted_rounds()},
                    {"environment_steps", result.environment_steps},
                    {"updates", result.updates},
                    {"episodes", result.episodes},
                    {"learners_begun_anew", result.learners_begun_anew},
                    {"parameters", result.parameters.size()}};
  json["steps_per_second"] = result.steps_per_second();
  json["seconds"] = seconds_json(result);
  json["communication"] = communication_json(result.communication);
  if (mode.collects_on_gpu || c.network.device != Device::kCpu) json["gpu"] = gpu_record_json(c, result);
  json["staleness"] = staleness_json(result);
  if (mode.asynchronous) json["worker_steps"] = result.window.worker_steps;
  for (const LagBoundCounts& worker : result.lag_bound) {
    json["lag_bound"].push_back({{"learned_steps", worker.learned_steps},
                                 {"dropped_steps", worker.dropped_steps},
                                 {"waited_seconds", worker.waited_seconds}});
  }
  for (const auto& [round, rounds, threads] : result.thread_changes) {
    json["thread_changes"].push_back(
        {{"round", round}, {"rounds", rounds}, {"collecting", threads.collecting}, {"learning", threads.learning}});
    // Where steps block, more threads collect than the run began with. Bounds on its speedup must count them.
    Json& workers = json["configuration"]["workers"];
    workers = std::max(workers.get<int>(), threads.collecting);
  }
  if (!result.divisions.empty()) json["divisions"] = divisions_json(result);
  if (c.solved_return) json["first_episode_above"] = first_episode_json(*c.solved_return, result.first_episode_above);
  if (const std::optional<double>& target = c.evaluation.stop_at_return) {
    json["target"] = target_json(*target, point_that_holds_target(c, result.curve));
  }
  if (result.replay) json["replay"] = replay_json(*result.replay, result.sum().total());
  if (result.faults) json["faults"] = faults_json(*result.faults);
  json["curve"] = curve_json(result.curve);
  if (mode.evaluates_average && !result.disagreement_includes_statistics) json["disagreement_of"] = "weights";
  json["diagnostics"] = result.diagnostics.json();
  if (const auto& evaluation = result.final_evaluation) {
    json["final_evaluation"] = final_evaluation_json(*evaluation, c.evaluation.action);
  }
  if (const std::optional<Evaluation>& evaluation = result.agent_evaluation) {
    json["agent_returns"] = agent_returns_json(environment_of(c).info(), *evaluation);
    json["agent_returns_episodes"] = evaluation->returns.size();
  }
  json["parameters_digest"] = result.parameters_digest;
  json["oversubscribed"] = c.oversubscribed(machine);
  if (gets_unequal_cores(core_demand_of(c))) json["unequal_cores"] = true;
  json["interrupted"] = result.interrupted;
  json["environment_failed"] = result.environment_failed;
  json["warnings"] = warnings_json(c.oversubscribed(machine), c.workers, machine);
  for (const Json& warning : earlier_warnings()) json["warnings"].push_back(warning);
  for (const std::string& warning : c.warnings) json["warnings"].push_back(warning);
  return json;
}

}  // namespace prl
