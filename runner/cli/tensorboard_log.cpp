#include "runner/cli/tensorboard_log.hpp"

#include <nlohmann/json.hpp>

#include "runner/io/checkpoint.hpp"

namespace prl {

TensorBoardLog::TensorBoardLog(const std::filesystem::path& folder, const RunConfiguration& configuration)
    : file_(folder), rounds_(configuration.fewest_rounds()) {
  if (!configuration.checkpoint.resumed) return;
  const TrainingResult& before = configuration.checkpoint.resumed->reached().so_far;
  file_.mark_restart(before.warmup_steps + before.environment_steps + 1);
}

void TensorBoardLog::after_round(const TrainingResult& so_far, const Trainer& rounds) {
  if (so_far.curve.empty()) return;
  const CurvePoint& now = so_far.curve.back();
  // A resumed run has written its earlier rounds to another file.
  if (written_round_ < 0) written_round_ = now.round - 1;
  if (!now.evaluation && !DiagnosticsLog::due(now.round, rounds_)) return;
  long episodes = 0;
  double returns = 0.0;
  auto before = so_far.curve.rbegin();
  for (; before != so_far.curve.rend() && before->round > written_round_; ++before) {
    episodes += before->training_episodes;
    returns += before->training_return_sum;
  }
  written_round_ = now.round;
  const bool first = before == so_far.curve.rend();
  const long steps = now.steps - (first ? so_far.warmup_steps : before->steps);
  const double seconds = now.seconds - (first ? 0.0 : before->seconds);
  EventFile::Scalars scalars = {{"time/steps_per_second", static_cast<double>(steps) / seconds}};
  if (episodes > 0) scalars.emplace_back("return/training", returns / static_cast<double>(episodes));
  if (now.evaluation) {
    scalars.emplace_back("return/evaluation", now.evaluation->mean());
    for (const auto& [key, mean] : now.evaluation->info) scalars.emplace_back("info/" + key, mean);
  }
  DiagnosticsLog log;
  log.add(now.round, now.steps, rounds.diagnostics());
  for (const auto& point : log.json()) {
    for (const auto& entry : point.items()) {
      if (entry.value().is_number_float()) scalars.emplace_back("train/" + entry.key(), entry.value().get<double>());
    }
  }
  file_.write(now.steps, scalars);
}

}  // namespace prl
