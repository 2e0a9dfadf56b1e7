// `prl train` for a table whose agents play a built-in task.
#include <fmt/format.h>

#include <cstdio>

#include "core/process/warning.hpp"
#include "parallel/host/topology.hpp"
#include "parallel/transport/worker_died.hpp"
#include "runner/cli/commands.hpp"
#include "runner/cli/configure.hpp"
#include "runner/cli/contention_report.hpp"
#include "runner/cli/memory_demand.hpp"
#include "runner/cli/run_summary.hpp"
#include "runner/cli/table_advice.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/tabular/greedy_policy.hpp"
#include "runner/tabular/tabular_checkpoint.hpp"
#include "runner/tabular/tabular_record.hpp"

namespace prl {
namespace {

constexpr double kSecondsBetweenLines = 5.0;

void print_setting(const TabularConfiguration& c, const TabularResult& result) {
  const std::string agreement = c.agreement == TableAgreement::kNone ? "" : " --agreement " + name_of(c.agreement);
  fmt::print("{} {} {} workers={}{}: {} updates\n", name_of(c.setting.rule), c.environment, name_of(c.collect), c.workers,
             agreement, result.updates);
  std::string source = "samples of the " + name_of(c.experience);
  if (c.experience == Experience::kAgents) source = fmt::format("{} agent{}", c.agents, c.agents == 1 ? "" : "s");
  fmt::print("  preset      {}: a table that learns from {}\n", c.preset, source);
}

void print_return(const TabularConfiguration& c, const TabularResult& result, const std::optional<Evaluation>& final) {
  if (final) fmt::print("  return      {}\n", evaluation_text(*final, "final"));
  const std::vector<float> q(result.values.begin(), result.values.end());
  print_optimum({.environment = c.environment,
                 .q = q,
                 .preset = c.preset,
                 .gamma = c.setting.gamma,
                 .on_policy = c.setting.rule == TabularRule::kSarsa,
                 .ended_early = result.interrupted || result.reached});
  if (!c.stop_at_return) return;
  const bool held = result.evaluations_at_target >= kEvaluationsInARow;
  const std::string outcome = held ? "held" : fmt::format("not reached by {} evaluations in a row,", kEvaluationsInARow);
  fmt::print("  target      {} {} after {} steps\n", *c.stop_at_return, outcome, result.steps);
}

void print_error(const TabularConfiguration& c, const TabularResult& result) {
  fmt::print("  error       ||Q - Q*|| {:.3g} (largest |Q*| {:.3g})", result.error, result.goal.largest_value);
  if (c.experience == Experience::kAgents) fmt::print(", also over actions that the policy avoids");
  if (c.setting.subsets > 1) {
    fmt::print("; the subsets' fixed point is {:.3g} from Q*, and Q is {:.3g} from that point", result.goal.own_bias,
               result.own_error);
  }
  if (result.disagreement) fmt::print(", tables {:.3g} apart", *result.disagreement);
  fmt::print("\n");
}

std::optional<std::string> epsilon_warning(const TabularConfiguration& c) {
  if (c.experience != Experience::kAgents) return std::nullopt;
  const bool on_policy = c.setting.rule == TabularRule::kSarsa;
  return unfinished_epsilon_warning(c.setting.epsilon, static_cast<long>(c.steps), c.agents, on_policy);
}

void check_outputs(const TabularConfiguration& c) {
  for (const std::filesystem::path& file : {c.outputs.record, c.outputs.policy, c.checkpoint.file}) {
    if (!file.empty()) check_writable(file);
  }
  check_stays(c.checkpoint.resume, c.outputs.policy);
}

// Whether --save-policy names the policy that was saved with the resumed checkpoint.
bool continues_policy(const TabularConfiguration& c) {
  try {
    return c.checkpoint.resumed && c.checkpoint.resumed->has_values(load_policy(c.outputs.policy).parameters);
  } catch (const UsageError&) {
    return false;
  }
}

}  // namespace

int train_table(const TrainRequest& request) {
  const TabularConfiguration configuration = going_on(configure_table(request.settings));
  const std::vector<std::string>& arguments = request.command;
  const OutputSetting& files = configuration.outputs;
  expect_memory(configuration);
  host_topology();  // once, before workers start and clocks run
  const TabularMode mode = mode_of(configuration);
  const int ranks = configuration.workers + mode.serving_ranks;
  check_launched_ranks(configuration.collect, configuration.workers, ranks);
  if (launched_rank() == 0) check_outputs(configuration);
  if (mode.uses_mpi && launched_ranks() == 0) start_under_mpirun(ranks, arguments, configuration.checkpoint.file);
  const bool has_few_evaluations = configuration.steps / configuration.look_every < kEvaluationsInARow;
  if (configuration.stop_at_return && has_few_evaluations && launched_rank() == 0) {
    print_warning("--stop-at-return needs five evaluations in a row: give more --steps, or a smaller --look-every");
  }
  const std::optional<std::string> warning = epsilon_warning(configuration);
  if (warning && launched_rank() == 0) print_warning(*warning);
  double last_line_seconds = monotonic_seconds();
  ContentionReport contention(configuration.workers, mode.uses_mpi);
  const auto tell = [&](const TabularPoint& point) {
    contention.read_if_due();
    if (files.progress == ProgressStyle::kNone || monotonic_seconds() - last_line_seconds < kSecondsBetweenLines) {
      return;
    }
    last_line_seconds = monotonic_seconds();
    const std::string line =
        fmt::format("{} of {} steps  ||Q - Q*|| {:.3g}\n", point.steps, configuration.steps, point.error);
    std::fputs(line.c_str(), stderr);
  };
  OutputErrors errors;
  std::optional<Evaluation> final_evaluation;
  const auto keep = [&](const TabularResult& result) {
    errors = result.output_errors;
    const GreedyPolicy greedy(configuration);
    const bool in_vain = result.interrupted && result.steps == reached_before(configuration).steps;
    const auto may_write = [in_vain](const std::filesystem::path& file) {
      return !file.empty() && !(in_vain && std::filesystem::exists(file));
    };
    if (result.steps > 0 && may_write(files.policy)) {
      errors.attempt([&] {
        EarlierFiles earlier;
        if (continues_policy(configuration)) earlier.adopt(files.policy);
        earlier.write(files.policy, [&] { save_policy(files.policy, greedy.of(result.values)); });
      });
    }
    if (configuration.final_episodes > 0) final_evaluation = greedy.evaluate(result.values, EvaluationPurpose::kFinal);
    if (!may_write(files.record)) return;
    Json record = tabular_record_json(command_text(arguments), configuration, describe_machine(), result);
    if (final_evaluation) record["final_evaluation"] = final_evaluation_json(*final_evaluation, EvaluationAction::kMean);
    contention.add_to(record);
    if (warning) record["warnings"].push_back(*warning);
    errors.attempt([&] { write_file_atomically(files.record, text_of(record)); });
  };
  const CheckpointWatch kept(configuration.checkpoint.file);
  std::optional<TabularResult> result;
  try {
    result = run_tabular(configuration, stop_requested(), tell, keep);
  } catch (const WorkerDied& error) {
    throw WorkerDied(error.what() + kept.way_to_go_on());
  }
  if (!result) return 0;
  errors.throw_if_any();
  if (files.progress != ProgressStyle::kNone) {
    print_setting(configuration, *result);
    print_return(configuration, *result, final_evaluation);
    print_error(configuration, *result);
    fmt::print("  throughput  {:.0f} updates/s\n", result->updates_per_second());
    if (configuration.gpu_kernels == GpuKernels::kHost) fmt::print("  kernels     ran on the CPU, and not on a GPU\n");
    contention.print();
    const bool in_vain = result->interrupted && result->steps == reached_before(configuration).steps;
    if (!in_vain) print_files({files.record, files.policy, configuration.checkpoint.file});
  }
  return result->interrupted ? kExitInterrupted : 0;
}

}  // namespace prl
