#include "runner/cli/replay_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <vector>

#include "runner/loop/run_evaluation.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

bool shares_interpreters(RunConfiguration c) {
  c.environment_options.evaluation_instances = 0;
  return evaluation_instances(c) > 1;
}

// Whether the last training episodes fail to beat the first by two standard errors. Too few episodes show nothing.
bool return_stagnates(const TrainingResult& result) {
  // Rounds are joined into blocks of at least a twentieth of the episodes, so that a block's mean is fairly steady.
  long episodes_left = 0;
  for (const CurvePoint& point : result.curve) episodes_left += point.training_episodes;
  if (episodes_left == 0) return false;
  const long least_episodes = std::max(1L, episodes_left / 20);
  std::vector<CurvePoint> blocks;
  for (const CurvePoint& point : result.curve) {
    const bool is_full = blocks.empty() || blocks.back().training_episodes >= least_episodes;
    if (is_full && episodes_left >= least_episodes) blocks.emplace_back();
    blocks.back().training_episodes += point.training_episodes;
    blocks.back().training_return_sum += point.training_return_sum;
    episodes_left -= point.training_episodes;
  }
  if (blocks.size() < 2) return false;
  const auto mean = [&blocks](std::size_t i) {
    return blocks[i].training_return_sum / static_cast<double>(blocks[i].training_episodes);
  };
  // A small change between neighbours measures the noise, since learning makes the large ones. For normal noise, their
  // lower quartile is about a third of the standard error of a difference.
  std::vector<double> changes;
  for (std::size_t i = 1; i < blocks.size(); ++i) changes.push_back(std::abs(mean(i) - mean(i - 1)));
  std::ranges::sort(changes);
  const double standard_error = changes.size() < 4 ? 0.0 : 3 * changes[changes.size() / 4];
  return mean(blocks.size() - 1) <= mean(0) + 2 * standard_error;
}

}  // namespace

bool replay_check_by_default(bool usually) {
  const char* const chosen = std::getenv("PRL_REPLAY_CHECK");
  if (chosen == nullptr) return usually;
  return usually ? std::string_view(chosen) != "false" : std::string_view(chosen) == "true";
}

std::string options_that_separate(const RunConfiguration& c) {
  if (shares_interpreters(c)) return fmt::format("--workers {}", c.environments);
  return evaluation_instances(c) > 1 ? "--evaluation-instances 1" : "";
}

ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, const std::string& separating, bool tries_spare) {
  if (describing == nullptr || !is_python_environment(environment.info().name) || !options.replay_check) return {};
  // The other ranks describe the spaces meanwhile, and hold the numbers in between.
  const ReplayRequest request{separating, std::max(1, launched_ranks()), tries_spare, options.timeout_seconds};
  return check_replay(*describing, request, *environment.warnings(), stop_requested());
}

void print_replay_hint(const RunConfiguration& c, const TrainingResult& result) {
  const bool may_help = is_python_environment(c.environment) && !c.environment_options.replay_check;
  if (!may_help || !shares_interpreters(c) || !return_stagnates(result)) return;
  fmt::print(
      "  hint        no clear gain in training return: --replay-check true tests if instances disturb each other\n");
}

}  // namespace prl
