#include "runner/io/accounting_record.hpp"

namespace prl {
namespace {

const char* role_name(const ThreadTimes& thread) {
  if (thread.has(ThreadRole::kProgress)) return "progress";
  if (!thread.has(ThreadRole::kActor)) return "learner";
  return thread.has(ThreadRole::kLearner) ? "both" : "actor";
}

Json thread_json(const ThreadTimes& thread) {
  const PartSeconds& seconds = thread.seconds;
  return {{"rank", thread.rank},
          {"process", thread.process},
          {"role", role_name(thread)},
          {"environments", seconds[TimePart::kEnvironments]},
          {"resets", seconds[TimePart::kResets]},
          {"inference", seconds[TimePart::kInference]},
          {"gradients", seconds[TimePart::kGradients]},
          {"optimiser", seconds[TimePart::kOptimiser]},
          {"other", seconds[TimePart::kOther]},
          {"transfer", seconds[TimePart::kTransfer] + seconds[TimePart::kHandOver]},
          {"waiting", seconds[TimePart::kWaiting]}};
}

Json step_seconds_json(const StepCounts& counts) {
  return {{"count", counts.steps},
          {"mean", counts.times.mean()},
          {"median", counts.times.quantile(0.5)},
          {"p99", counts.times.quantile(0.99)},
          {"max", counts.times.max()}};
}

}  // namespace

Json accounting_json(const Accounting& accounting) {
  const TimeShares& shares = accounting.shares;
  Json json = {{"window_seconds", accounting.window.seconds},
               {"rounds", accounting.window.rounds},
               {"environment_steps", accounting.window.environment_steps},
               {"ideal_speedup", accounting.ideal_speedup},
               {"shares",
                {{"work", shares.work},
                 {"transfer", shares.transfer},
                 {"serial", shares.serial},
                 {"uneven", shares.uneven},
                 {"synchronisation", shares.synchronisation}}}};
  if (shares.hand_over > 0.0) json["hand_over_share"] = shares.hand_over;
  json["threads"] = Json::array();
  for (const ThreadTimes& thread : accounting.threads) json["threads"].push_back(thread_json(thread));
  json["cpu_seconds"] = accounting.cpu_seconds.empty() ? Json(nullptr) : Json(accounting.cpu_seconds);
  json["merged"] = accounting.merged;
  json["step_seconds"] = accounting.counts ? step_seconds_json(*accounting.counts) : Json(nullptr);
  json["resets"] = accounting.counts ? Json(accounting.counts->resets) : Json(nullptr);
  json["thread_gradient_bytes"] = accounting.window.thread_gradient_bytes;
  return json;
}

}  // namespace prl
