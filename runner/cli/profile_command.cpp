// prl profile: times single steps of one environment under the untrained policy, for prl advise.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>
#include <fstream>
#include <numeric>
#include <sstream>

#include "algorithms/networks/initialisation.hpp"
#include "core/acting_policy.hpp"
#include "core/simulator.hpp"
#include "envs/external/describing_interpreter.hpp"
#include "runner/cli/commands.hpp"
#include "runner/cli/configure.hpp"
#include "runner/cli/replay_check.hpp"
#include "runner/cli/train_request.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/io/run_record.hpp"
#include "runner/launch/gpu_placement.hpp"
#include "runner/process/interrupt.hpp"

namespace prl {
namespace {

constexpr double kSeconds = 0.25;
constexpr std::uint64_t kFewestSteps = 8;
constexpr std::uint64_t kMostSteps = 20'000;

struct CoreSeconds {
  double running = 0.0;
  double queued = 0.0;  // ready to run, while another program had the core
};

// The CPU time of the children that have ended, which are the 14th and 15th fields after the process's name.
double seconds_of_ended_children(pid_t process) {
  std::string line;
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", process)), line);
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  std::string skipped;
  for (int field = 0; field < 13; ++field) fields >> skipped;
  double user_ticks = 0.0;
  double system_ticks = 0.0;
  fields >> user_ticks >> system_ticks;
  return (user_ticks + system_ticks) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

// The CPU times of this process and all its descendants, such as an interpreter and a simulator that it has started.
CoreSeconds core_seconds() {
  CoreSeconds sum;
  std::vector<pid_t> processes = {getpid()};
  while (!processes.empty()) {
    const pid_t process = processes.back();
    processes.pop_back();
    clockid_t clock = 0;
    timespec time{};
    if (clock_getcpuclockid(process, &clock) == 0) clock_gettime(clock, &time);
    sum.running += static_cast<double>(time.tv_sec) + 1e-9 * static_cast<double>(time.tv_nsec);
    sum.running += seconds_of_ended_children(process);
    std::error_code error;  // a descendant may end at any time
    std::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", process), error);
    for (; !error && thread != std::filesystem::directory_iterator(); thread.increment(error)) {
      double running_nanoseconds = 0.0;
      double queued_nanoseconds = 0.0;
      std::ifstream(thread->path() / "schedstat") >> running_nanoseconds >> queued_nanoseconds;
      sum.queued += 1e-9 * queued_nanoseconds;
      std::ifstream children(thread->path() / "children");
      for (pid_t child = 0; children >> child;) processes.push_back(child);
    }
  }
  return sum;
}

// Waiting for a core is neither computing nor blocking. It is left out, so that a busy machine changes the share little.
double cpu_share(const CoreSeconds& before, const CoreSeconds& after, double seconds) {
  const double running = after.running - before.running;
  const double undisturbed = seconds - (after.queued - before.queued);
  return running >= undisturbed ? 1.0 : running / undisturbed;
}

Json distribution(std::vector<double> seconds) {
  if (seconds.empty()) return nullptr;
  std::ranges::sort(seconds);
  const auto count = static_cast<double>(seconds.size());
  const double mean = std::accumulate(seconds.begin(), seconds.end(), 0.0) / count;
  const double square = std::inner_product(seconds.begin(), seconds.end(), seconds.begin(), 0.0) / count;
  return {{"count", seconds.size()},
          {"mean", mean},
          {"deviation", std::sqrt(std::max(0.0, square - mean * mean))},
          {"median", seconds[seconds.size() / 2]},
          {"p99", seconds[seconds.size() * 99 / 100]},
          {"longest", seconds.back()}};
}

constexpr const char* kProfileHelp =
    "Time single steps, resets and inference of one environment, and print JSON.\n"
    "Usage: prl profile [OPTIONS]\n\n"
    "It trains nothing, but takes the options that prl train --help-all lists.\n"
    "--record FILE writes the JSON to a file, and prl advise explains its figures.\n"
    "--no-steps only checks the options, and prints the configuration that they give.\n\n"
    "Example:\n"
    "  prl profile --env py:my_env.py:MyEnv --preset fast\n";

// The environment keeps its name. prl advise asks for its arguments too, to load it into other trainers.
Json shareable_configuration(const RunConfiguration& c, bool keeps_arguments) {
  const Json given = configuration_json(c);
  Json shareable = redacted_configuration(given);
  shareable["environment"] = given["environment"];
  if (keeps_arguments) shareable["environment_arguments"] = given["environment_arguments"];
  return shareable;
}

void write_profile(const std::string& text, const std::filesystem::path& file) {
  if (file.empty()) {
    fmt::print("{}", text);
  } else {
    write_file_atomically(file, text);
  }
}

}  // namespace

int run_profile(std::vector<std::string> arguments) {
  const bool takes_steps = std::erase(arguments, "--no-steps") == 0;
  const bool keeps_arguments = std::erase(arguments, "--keep-arguments") > 0;
  const TrainRequest request = read_train_request(arguments);
  if (request.asks_for_help()) {
    fmt::print("{}", kProfileHelp);
    return 0;
  }
  require(request.training != Training::kTableOfBuiltInTask,
          "this table has no steps to profile: give --experience rollouts");
  handle_interrupts();
  DescribingInterpreter describing;
  RunConfiguration c = configure(request.settings);
  if (!takes_steps) {
    if (c.network.device == Device::kCuda) take_gpu(c);  // the first inference would find that it is missing
    const Json checked = {{"schema_version", 1},
                          {"kind", "profile"},
                          {"rounds", c.rounds},
                          {"configuration", shareable_configuration(c, keeps_arguments)}};
    write_profile(text_of(checked), c.outputs.record);
    return 0;
  }
  // The advice that follows a profile tries several environments, even if this run has only one.
  const bool has_several = c.environments > 1 || c.environment_options.evaluation_envs != 1;
  // The runs that follow a profile use each number many times, so a spare one would protect nothing.
  const ReplayFindings replayed =
      check_replay(describing.release(), environment_of(c), c.environment_options, has_several, /*tries_spare=*/false);
  replayed.add_warnings_to(c.warnings);
  const NetworkLayout layout(c.network);
  const EnvironmentEntry& environment = environment_of(c);
  AlignedBuffer<float> parameters(layout.parameter_count);
  initialise_parameters(layout, c.seed, parameters.span());
  const auto batch = environment.batches(
      {.layout = layout, .seed = c.seed, .step_cost = c.step_cost, .reset_cost = c.reset_cost})(0, 1);
  const auto policy = make_policy(layout, c.seed, 1);
  AlignedBuffer<float> observation(area(1, c.network.step_observation_size()));
  AlignedBuffer<float> action(area(1, c.network.step_action_size()));
  const std::array<std::uint32_t, 1> number = {0};
  std::vector<double> inferences;
  std::vector<double> steps;
  std::vector<double> last_steps;  // the seconds of steps that end an episode, which include the reset
  const auto step = [&](std::uint64_t t) {
    const double begin = monotonic_seconds();
    batch->observe(observation.data());
    policy->evaluate(parameters.data(), {observation.data(), number, t}, EvaluationAction::kSampled, action.data());
    const double decided = monotonic_seconds();
    if (!batch->step(action.data(), stop_requested())) {
      if (stop_requested().load()) throw EnvironmentStopped();
      throw std::runtime_error(fmt::format("{} failed: {}", c.environment, environment.failure()));
    }
    if (t == 0) return;  // the first step starts the simulator
    (batch->ends()[0] != 0 ? last_steps : steps).push_back(monotonic_seconds() - decided);
    inferences.push_back(decided - begin);
  };
  step(0);
  const CoreSeconds before = core_seconds();
  const double begin = monotonic_seconds();
  for (std::uint64_t t = 1; t <= kFewestSteps || (t <= kMostSteps && monotonic_seconds() < begin + kSeconds); ++t)
    step(t);
  const double seconds = monotonic_seconds() - begin;
  const CoreSeconds after = core_seconds();
  const Json of_steps = distribution(steps.empty() ? last_steps : steps);
  for (double& reset : last_steps) reset = std::max(0.0, reset - of_steps.at("median").get<double>());
  const Json profile({{"schema_version", 1},
                      {"kind", "profile"},
                      {"step_seconds", of_steps},
                      {"reset_seconds", distribution(last_steps)},
                      {"inference_seconds", distribution(inferences)},
                      {"cpu_share", cpu_share(before, after, seconds)},
                      {"weight_bytes", layout.acting_count * sizeof(float)},
                      {"gradient_bytes", layout.parameter_count * sizeof(float)},
                      {"rollout_bytes", segment_layout(c).block_bytes() * area(c.environments, 1)},
                      {"rounds", c.rounds},
                      {"networks", gradient_parts_of(c.rule, c.network)},
                      {"simulator", environment.info().software},
                      {"can_stagger_resets", why_not_staggered(c).empty()},
                      {"configuration", shareable_configuration(c, keeps_arguments)},
                      {"warnings", c.warnings},
                      {"replay_check", replayed.verdict},
                      {"replay_warning", replayed.failure},
                      {"rendering_warning", replayed.rendering},
                      {"replay_gave_up", replayed.gave_up},
                      {"replay_seconds", replayed.seconds},
                      {"machine", machine_json(describe_machine())}});
  write_profile(text_of(redacted_messages(profile, arguments)), c.outputs.record);
  return 0;
}

}  // namespace prl
