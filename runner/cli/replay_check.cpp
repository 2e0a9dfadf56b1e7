#include "runner/cli/replay_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "core/process/interval_clock.hpp"
#include "envs/external/python_host.hpp"
#include "runner/loop/run_evaluation.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

constexpr double kSecondsAlone = 10.0;
// If loading and replaying one instance took longer, a second one is not worth the wait.
constexpr double kLongestLoadingSeconds = 20.0;
// The interpreter gives up the spare number sooner, unless the user's code keeps it from doing so.
constexpr double kSecondsForSpare = 2.0;

// The defaults stand for an interpreter that has not answered.
struct Answer {
  std::string verdict;
  double seconds = 0.0;    // since the interpreter began to load
  int kind_of_cause = -1;  // the WarningKind of `cause`, if there is one
  std::string cause = {};
  std::string rendering = {};
};

Answer ask(PythonHost& host, const std::string& request, double seconds, const std::string& verdict_of_silence) {
  Answer answer{.verdict = verdict_of_silence};
  if (const std::optional<std::string> text = host.ask_within(request, seconds, stop_requested())) {
    std::istringstream lines(*text);
    lines >> answer.verdict >> answer.seconds >> answer.kind_of_cause;
    lines.ignore();
    std::getline(lines, answer.cause);
    std::getline(lines, answer.rendering);
  }
  return answer;
}

std::string warning_of(const std::string& verdict, const std::string& separating) {
  if (verdict == "unrepeatable") {
    return "reset() ignores its seed, or something else is random: one seed with the same actions gave different "
           "episodes. Instances may then play the same episodes, which makes evaluations wrong, or a run may not "
           "repeat. Call super().reset(seed=seed), draw all that varies from self.np_random, and keep nothing of "
           "earlier episodes. A curriculum that changes with the episode count has this effect too, and may be "
           "intended";
  }
  if (verdict == "same-for-all-seeds") {
    return "reset() ignores its seed: two seeds gave the same series of episodes. Instances then play the same "
           "episodes, and evaluations repeat the first one. Call super().reset(seed=seed), and choose each episode "
           "with self.np_random. One fixed level has this effect too, and may be intended";
  }
  if (verdict != "disturbed") return "";
  return fmt::format(
      "instances of the environment disturb each other: an episode changed, failed or hung when a second instance "
      "stepped in the same process, so learning and returns may be wrong. Give each instance a worker of its own with "
      "{}, or a simulator of its own. Workers do not separate a server or a file, so choose that by a parameter "
      "worker_index",
      separating);
}

}  // namespace

std::string options_that_separate(const RunConfiguration& c) {
  RunConfiguration as_in_training = c;
  as_in_training.environment_options.evaluation_instances = 0;
  if (evaluation_instances(as_in_training) > 1) return fmt::format("--workers {}", c.environments);
  return evaluation_instances(c) > 1 ? "--evaluation-instances 1" : "";
}

ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, const std::string& separating) {
  const bool is_python = is_python_environment(environment.info().name);
  if (describing == nullptr || !is_python || !options.replay_check) return {};
  const double begin = monotonic_seconds();
  const double timeout = options.timeout_seconds > 0.0 ? options.timeout_seconds : kSecondsAlone;
  Answer answer = ask(*describing, "v", std::min(timeout, kSecondsAlone), "unchecked");
  if (answer.verdict == "passed" && !separating.empty() && answer.seconds < kLongestLoadingSeconds) {
    // The other ranks describe the spaces meanwhile, and hold the numbers in between.
    const std::string request = fmt::format("w{}", std::max(1, launched_ranks()));
    const double generous_seconds = kSecondsAlone + 3 * answer.seconds;
    // A sound factory may exit or hang for a number that the run does not use, so that is no disturbance.
    answer.verdict = ask(*describing, "s", kSecondsForSpare + 2 * answer.seconds, "unchecked").verdict;
    if (answer.verdict == "passed") answer = ask(*describing, request, generous_seconds, "disturbed");
  }
  std::string failure = warning_of(answer.verdict, separating);
  if (!failure.empty()) failure += " (--replay-check false omits this check)";
  if (!failure.empty() && answer.kind_of_cause >= 0) {
    failure += ". A likely cause is that " + answer.cause;
    environment.warnings()->supersede(static_cast<WarningKind>(answer.kind_of_cause));
  }
  return {answer.verdict, failure, answer.rendering, monotonic_seconds() - begin};
}

void ReplayFindings::add_warnings_to(std::vector<std::string>& warnings) const {
  if (!failure.empty()) warnings.push_back(failure);
  if (!rendering.empty()) warnings.push_back(rendering);
}

}  // namespace prl
