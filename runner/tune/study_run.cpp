#include "runner/tune/study_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <tuple>

#include "parallel/transport/communication.hpp"
#include "runner/io/migrate.hpp"
#include "runner/io/redaction.hpp"
#include "runner/tune/trial_words.hpp"

namespace prl {
namespace {

// How long a study may take to look at `stop`.
constexpr double kLookSeconds = 0.25;

// The best or the last of a run's evaluations after `rounds` rounds; the final one is the last of them. None if there is
// none.
std::optional<double> objective_of(const Json& record, Objective objective, long rounds) {
  std::optional<double> value;
  const auto take = [&](double mean) {
    value = objective == Objective::kBest && value ? std::max(*value, mean) : mean;
  };
  for (const Json& point : record.at("curve")) {
    const bool counts = point.at("round").get<long>() > rounds && point.contains("evaluation_return");
    if (counts) take(point.at("evaluation_return").get<double>());
  }
  if (record.contains("final_evaluation")) take(record.at("final_evaluation").at("mean").get<double>());
  return value;
}

Json read_record(const std::filesystem::path& path) {
  std::ifstream file(path);
  Json record = Json::parse(file);
  migrate_record(record);
  return record;
}

long steps_of(const Json& record) { return record.at("counts").at("environment_steps").get<long>(); }

// Completes the result of a trial whose process has ended well, or says why it is a failure all the same.
void take_record(const Study& study, const StudyFolder& folder, TrialResult& result) {
  const Trial& trial = result.trial;
  const std::filesystem::path path = folder.record_of(trial);
  const bool goes_on = result.start == TrialStart::kCheckpoint && trial.after;
  try {
    const Json record = read_record(path);
    if (goes_on) result.steps_before = steps_of(read_record(folder.record_of({trial.number, *trial.after})));
    result.steps = steps_of(record) - result.steps_before;
    // A member of a population is judged by what it has become; what it was before may be another's.
    const bool by_stage = goes_on && study.plan.kind == SearchKind::kPopulation;
    // One that held its target in an earlier stage has trained no more, and keeps its last evaluation.
    const long rounds = record.at("counts").at("rounds").get<long>();
    const long ignored_rounds = by_stage ? std::min(rounds_before(study.plan, trial), rounds - 1) : 0;
    result.objective = objective_of(record, study.objective, ignored_rounds);
    if (!result.objective || !std::isfinite(*result.objective)) result.error = "its record has no evaluation";
  } catch (const Json::exception&) {
    result.error = fmt::format("its record {} cannot be read", path.filename().string());
  }
  if (!result.error.empty()) result.objective.reset();
}

// A resumed run replaces its best policy only by a better one. A promoted trial is ranked by its earlier stages too.
void prepare_best_policy(const Study& study, const StudyFolder& folder, const Trial& trial, TrialStart start) {
  std::error_code ignored;  // the trial itself reports a folder that cannot be written
  std::filesystem::remove(folder.policy_of(trial), ignored);
  if (start != TrialStart::kCheckpoint || !trial.after || study.plan.kind == SearchKind::kPopulation) return;
  std::filesystem::copy_file(folder.policy_of({trial.number, *trial.after}), folder.policy_of(trial), ignored);
}

}  // namespace

StudyOutcome run_study(const Study& study, const StudyFolder& folder, TrialPlace& place, const std::atomic<bool>& stop,
                       const StudyListener& listener) {
  const double begin = monotonic_seconds();
  double seconds_before = 0.0;
  const auto elapsed_seconds = [&] { return seconds_before + monotonic_seconds() - begin; };
  StudyOutcome outcome;
  outcome.worker_seconds.resize(static_cast<std::size_t>(place.workers()));
  const std::unique_ptr<Search> search = make_search(study.plan);
  std::map<std::pair<int, int>, TrialResult> results;  // by stage and trial
  const auto take = [&results](const TrialResult& r) { results[{r.trial.stage, r.trial.number}] = r; };
  for (TrialResult& result : folder.results()) {
    restore_choices(study.plan.space, result.trial.setting);
    search->restore(result.trial, result.objective);
    take(result);
    seconds_before = std::max(seconds_before, result.ended_seconds);
  }
  std::map<int, TrialResult> running;  // by worker
  std::map<int, std::vector<std::string>> words_of_worker;
  while (!stop.load()) {
    for (std::optional<int> worker; (worker = place.free_worker()).has_value();) {
      const std::optional<Trial> trial = search->next();
      if (!trial) break;
      TrialWords words = trial_words(study, folder, *trial);
      words.words.push_back(fmt::format("--first-worker-index={}", kIndicesOfRun * (*worker + 1)));
      prepare_best_policy(study, folder, *trial, words.start);
      TrialResult& result = running[*worker];
      result.trial = *trial;
      result.start = words.start;
      result.started_seconds = elapsed_seconds();
      result.worker = *worker;
      words_of_worker[*worker] = words.words;
      place.start(*worker, {words.words, folder.log_of(*trial)});
    }
    if (running.empty()) break;
    for (const TrialEnd& end : place.await(kLookSeconds)) {
      // What ends after a Ctrl-C has been told to, and is run again.
      if (stop.load()) break;
      TrialResult result = running.at(end.worker);
      running.erase(end.worker);
      folder.redact_log(result.trial, words_of_worker[end.worker]);
      result.error = redacted_text(end.error, words_of_worker[end.worker]);
      result.ended_seconds = elapsed_seconds();
      if (end.error.empty()) take_record(study, folder, result);
      outcome.worker_seconds[static_cast<std::size_t>(end.worker)] += result.ended_seconds - result.started_seconds;
      outcome.steps += result.steps;
      folder.save(result, study.plan.space);
      search->report(result.trial, result.objective);
      take(result);
      listener(result, results.size(), running.size());
    }
  }
  outcome.interrupted = stop.load();
  if (outcome.interrupted) {
    place.stop();
    for (const auto& [worker, given_up] : running) {
      folder.redact_log(given_up.trial, words_of_worker[worker]);
      outcome.worker_seconds[static_cast<std::size_t>(worker)] += elapsed_seconds() - given_up.started_seconds;
    }
  }
  outcome.seconds = elapsed_seconds() - seconds_before;
  for (const auto& [key, result] : results) outcome.results.push_back(result);
  const bool all_well = std::all_of(outcome.results.begin(), outcome.results.end(),
                                    [](const TrialResult& result) { return result.objective.has_value(); });
  if (!outcome.interrupted && all_well) folder.remove_checkpoints();
  return outcome;
}

}  // namespace prl
