#include "runner/io/measured_progress.hpp"

#include <algorithm>
#include <optional>

namespace prl {
namespace {

Json evaluation_json(const std::optional<Evaluation>& evaluation) {
  return evaluation ? Json(evaluation->returns) : Json(nullptr);
}

Json point_json(const CurvePoint& point) {
  Json json = {point.steps,
               point.seconds,
               point.training_episodes,
               point.training_return_sum,
               point.busiest_worker_steps,
               evaluation_json(point.evaluation),
               point.members ? Json{point.members->disagreement, point.members->bytes} : Json(nullptr),
               point.round};
  if (point.evaluation && !point.evaluation->info.empty()) json.push_back(point.evaluation->info);
  return json;
}

CurvePoint point_from(const Json& json) {
  CurvePoint point;
  point.round = json.at(7).get<long>();
  point.steps = json.at(0).get<long>();
  point.seconds = json.at(1).get<double>();
  point.training_episodes = json.at(2).get<long>();
  point.training_return_sum = json.at(3).get<double>();
  point.busiest_worker_steps = json.at(4).get<long>();
  if (!json.at(5).is_null()) point.evaluation = Evaluation{json.at(5).get<std::vector<double>>()};
  if (point.evaluation && json.size() > 8) json.at(8).get_to(point.evaluation->info);
  if (const Json& members = json.at(6); !members.is_null()) {
    point.members = MemberAverage{members.at(0).get<double>(), members.at(1).get<std::uint64_t>()};
  }
  return point;
}

Json ledger_json(const CommunicationLedger& ledger) {
  Json json = Json::array();
  for (int p = 0; p < kPurposeCount; ++p) {
    const CommunicationCount& count = ledger.of(static_cast<Purpose>(p));
    json.push_back({count.bytes, count.messages, count.transfer_seconds, count.waiting_seconds});
  }
  return json;
}

CommunicationLedger ledger_from(const Json& json) {
  CommunicationLedger ledger;
  for (int p = 0; p < kPurposeCount; ++p) {
    const Json& count = json.at(static_cast<std::size_t>(p));
    ledger.add(static_cast<Purpose>(p), {count.at(0).get<std::uint64_t>(), count.at(1).get<std::uint64_t>(),
                                         count.at(2).get<double>(), count.at(3).get<double>()});
  }
  return ledger;
}

template <typename Element, typename JsonOf>
void update_list(GrowingList& list, const std::vector<Element>& elements, const JsonOf& json_of) {
  const auto round_of = [&](std::size_t i) { return elements[i].round; };
  list.update(elements.size(), round_of, [&](std::size_t i) { return json_of(i).dump(); });
}

}  // namespace

Json progress_json(const TrainingResult& result, GrowingLists& lists) {
  Json json = {{"lags", Json::array()},
               {"worker_collect_seconds", result.worker_collect_seconds},
               {"communication", ledger_json(result.communication)},
               {"evaluate_seconds", result.evaluate_seconds},
               {"total_seconds", result.total_seconds},
               {"warmup_steps", result.warmup_steps},
               {"environment_steps", result.environment_steps},
               {"updates", result.updates},
               {"episodes", result.episodes},
               {"learners_begun_anew", result.learners_begun_anew},
               {"replay", nullptr},
               {"faults", nullptr},
               {"first_episode_above", nullptr}};
  update_list(lists["rounds"], result.curve, [&](std::size_t i) {
    const RoundSeconds& round = result.rounds.at(i);
    return Json{round.collect, round.learn, round.overlap};
  });
  update_list(lists["curve"], result.curve, [&](std::size_t i) { return point_json(result.curve[i]); });
  const std::vector<DiagnosticsLog::Point>& logged = result.diagnostics.points();
  update_list(lists["diagnostics"], logged, [&](std::size_t i) { return logged[i].json(); });
  update_list(lists["divisions"], result.divisions, [&](std::size_t i) {
    return Json{result.divisions[i].round, result.divisions[i].environments};
  });
  json["disagreement_includes_statistics"] = result.disagreement_includes_statistics;
  for (const auto& [lag, segments] : result.lags) json["lags"].push_back({lag, segments});
  for (const LagBoundCounts& worker : result.lag_bound) {
    json["lag_bound"].push_back({worker.learned_steps, worker.dropped_steps, worker.waited_seconds});
  }
  for (const auto& [round, rounds, threads] : result.thread_changes) {
    json["thread_changes"].push_back({round, rounds, threads.collecting, threads.learning});
  }
  if (const auto& replay = result.replay) json["replay"] = {replay->added, replay->sampled, replay->size};
  if (const auto& faults = result.faults) {
    json["faults"] = {faults->ended, faults->replaced, faults->segments_begun, faults->segments_lost,
                      faults->merges_lost};
  }
  if (const auto& first = result.first_episode_above) json["first_episode_above"] = {first->steps, first->seconds};
  return json;
}

TrainingResult progress_from(const Json& json) {
  TrainingResult result;
  result.diagnostics = DiagnosticsLog(json.at("diagnostics"));
  for (const Json& round : json.at("rounds")) {
    result.rounds.push_back({round.at(0).get<double>(), round.at(1).get<double>(), round.at(2).get<double>()});
  }
  for (const Json& point : json.at("curve")) result.curve.push_back(point_from(point));
  result.disagreement_includes_statistics = json.at("disagreement_includes_statistics").get<bool>();
  result.rounds.resize(result.curve.size());
  for (const Json& lag : json.at("lags")) result.lags[lag.at(0).get<long>()] = lag.at(1).get<long>();
  for (const Json& worker : json.value("lag_bound", Json::array())) {
    result.lag_bound.push_back({worker.at(0).get<long>(), worker.at(1).get<long>(), worker.at(2).get<double>()});
  }
  for (const Json& change : json.value("thread_changes", Json::array())) {
    const ThreadCounts threads{change.at(2).get<int>(), change.at(3).get<int>()};
    result.thread_changes.push_back({change.at(0).get<long>(), change.at(1).get<long>(), threads});
  }
  for (const Json& division : json.at("divisions")) {
    result.divisions.push_back({division.at(0).get<long>(), division.at(1).get<std::vector<int>>()});
  }
  result.worker_collect_seconds = json.at("worker_collect_seconds").get<std::vector<double>>();
  result.communication = ledger_from(json.at("communication"));
  result.evaluate_seconds = json.at("evaluate_seconds").get<double>();
  result.total_seconds = json.at("total_seconds").get<double>();
  result.warmup_steps = json.at("warmup_steps").get<long>();
  result.environment_steps = json.at("environment_steps").get<long>();
  result.updates = json.at("updates").get<long>();
  result.episodes = json.at("episodes").get<long>();
  result.learners_begun_anew = json.at("learners_begun_anew").get<long>();
  if (const Json& replay = json.at("replay"); !replay.is_null()) {
    result.replay = {replay.at(0).get<long>(), replay.at(1).get<long>(), replay.at(2).get<long>()};
  }
  if (const Json& faults = json.at("faults"); !faults.is_null()) {
    result.faults = {faults.at(0).get<long>(), faults.at(1).get<long>(), faults.at(2).get<long>(),
                     faults.at(3).get<long>(), faults.at(4).get<long>()};
  }
  if (const Json& first = json.at("first_episode_above"); !first.is_null()) {
    result.first_episode_above = {first.at(0).get<long>(), first.at(1).get<double>()};
  }
  return result;
}

}  // namespace prl
