#include "runner/cli/run_summary.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/policies/network_module.hpp"
#include "envs/tabular/registry.hpp"
#include "runner/cli/table_advice.hpp"
#include "runner/config/module_choice.hpp"
#include "runner/io/redaction.hpp"
#include "runner/io/run_record.hpp"
#include "runner/io/saved_arguments.hpp"
#include "runner/loop/target_return.hpp"

namespace prl {
namespace {

std::string return_text(const TrainingResult& result) {
  if (result.final_evaluation) return evaluation_text(*result.final_evaluation, "final");
  if (!result.curve.empty()) {
    if (const auto& last = result.curve.back().evaluation) return evaluation_text(*last, "last");
  }
  constexpr long kEnoughEpisodes = 20;
  long episodes = 0;
  double sum = 0.0;
  for (auto point = result.curve.rbegin(); point != result.curve.rend() && episodes < kEnoughEpisodes; ++point) {
    episodes += point->training_episodes;
    sum += point->training_return_sum;
  }
  if (episodes == 0) return "no episode has ended";
  const double mean = sum / static_cast<double>(episodes);
  return fmt::format("{} (last {} training episodes)", return_figure(mean), episodes);
}

std::string target_text(const RunConfiguration& c, const TrainingResult& result) {
  const std::string warmup =
      result.warmup_steps > 0 ? fmt::format(" ({} of them in the untimed warm-up)", result.warmup_steps) : "";
  if (const CurvePoint* const held = point_that_holds_target(c, result.curve)) {
    return fmt::format("held after {} steps{} and {:.3f} s of training", held->steps, warmup, held->seconds);
  }
  return fmt::format("not reached by {} evaluations in a row, after {} steps{} and {:.3f} s of training",
                     kEvaluationsInARow, result.warmup_steps + result.environment_steps, warmup, result.sum().total());
}

std::string network_text(const NetworkSpec& network) {
  if (network.is_table()) {
    return fmt::format("{} states x {} actions{}, learned from rollouts", network.table_states, network.head_size,
                       network.masked ? ", action masks" : "");
  }
  const NetworkLayout layout(network);
  if (network.module != nullptr) {
    return fmt::format("{}, {} parameters{}", shell_word(network.module->description().name), layout.parameter_count,
                       network.masked ? ", action masks" : "");
  }
  const std::size_t images = layout.convolutions_of_image.size();
  const std::string encoder = images == 0 ? "MLP" : images == 1 ? "CNN +" : fmt::format("{} CNNs +", images);
  std::string widths = fmt::format("{}", fmt::join(network.hidden, "x"));
  for (const auto& [head, own] : {std::pair{"policy", network.policy_hidden}, {"value", network.value_hidden}}) {
    if (!own.empty()) widths += fmt::format("{}{} {}", widths.empty() ? "" : ", ", head, fmt::join(own, "x"));
  }
  return fmt::format("{} {} {}{}, {} parameters{}", encoder, widths,
                     network.activation == Activation::kTanh ? "tanh" : "ReLU", network.recurrent ? " + LSTM" : "",
                     layout.parameter_count, network.masked ? ", action masks" : "");
}

void print_optimum_of_table(const RunConfiguration& c, const TrainingResult& result) {
  const auto* const sarsa = std::get_if<TdSarsaSetting>(&c.rule);
  const float gamma = sarsa != nullptr ? sarsa->gamma : std::get<TdQLearningSetting>(c.rule).gamma;
  print_optimum({.environment = c.environment,
                 .q = result.parameters,
                 .max_episode_steps = c.environment_options.max_episode_steps,
                 .preset = c.preset,
                 .gamma = static_cast<double>(gamma),
                 .on_policy = sarsa != nullptr,
                 .ended_early = result.interrupted || result.counted_rounds() < c.rounds});
}

// Whose time the shares divide, such as "8 processes" or "4 threads in 2 MPI ranks".
std::string workers_text(const Accounting& accounting) {
  const int count = accounting.ideal_speedup;
  const ThreadTimes& last = accounting.threads.back();
  std::string threads = fmt::format("{} thread{}", count, count == 1 ? "" : "s");
  if (last.process == 0) return threads;
  const int process_count = last.process + 1;
  const std::string processes = fmt::format("{} {}", process_count, last.rank > 0 ? "MPI ranks" : "processes");
  return process_count == count ? processes : fmt::format("{} in {}", threads, processes);
}

}  // namespace

std::string info_text(const Evaluation& evaluation) {
  std::string text;
  for (const auto& [key, mean] : evaluation.info) text += fmt::format(", {} {}", key, return_figure(mean));
  return text;
}

std::string evaluation_text(const Evaluation& evaluation, const char* which) {
  const int decimals = return_decimals(evaluation.mean());
  return fmt::format("{:.{}f} +- {:.{}f} ({} evaluation, {} episodes){}", evaluation.mean(), decimals,
                     evaluation.standard_error(), decimals, which, evaluation.returns.size(), info_text(evaluation));
}

void print_agent_returns(const EnvironmentInfo& info, const Evaluation& evaluation) {
  const Json returns = agent_returns_json(info, evaluation);
  if (returns.empty()) return;
  std::vector<std::string> agents;
  for (const auto& [name, mean] : returns.items()) agents.push_back(name + " " + return_figure(mean.get<double>()));
  fmt::print("  agents      {} ({} evaluation episodes)\n", fmt::join(agents, ", "), evaluation.returns.size());
}

std::string command_text(const std::vector<std::string>& arguments) {
  std::string text = "prl";
  for (const std::string& argument : arguments) text.append(" ").append(shell_word(redacted(argument)));
  return text;
}

void print_summary(const RunConfiguration& configuration, const TrainingResult& result) {
  const RunConfiguration& c = configuration;
  const RoundSeconds sum = result.sum();
  const auto steps = static_cast<double>(result.warmup_steps + result.environment_steps);
  const std::string workers = c.auto_workers ? "auto" : std::to_string(c.workers);
  fmt::print("{} {} {} workers={}: {} rounds of {} {}\n", c.algorithm(), c.environment, name_of(c.collect), workers,
             result.counted_rounds(), c.episodes_per_round() > 0 ? c.episodes_per_round() : c.steps_per_round,
             c.episodes_per_round() > 0 ? "episodes" : "steps");
  fmt::print("  preset      {}: {}\n", c.preset, network_text(c.network));
  const std::string constants = c.network.module != nullptr ? names_of_constants(c.network.module->description()) : "";
  if (!constants.empty()) fmt::print("  constant    {}\n", constants);
  fmt::print("  return      {}\n", return_text(result));
  if (c.network.is_table() && is_table_name(c.environment)) print_optimum_of_table(c, result);
  if (result.agent_evaluation) print_agent_returns(environment_of(c).info(), *result.agent_evaluation);
  if (const auto& target = c.evaluation.stop_at_return) {
    fmt::print("  target      {} {}\n", *target, target_text(c, result));
  }
  fmt::print("  throughput  {:.0f} steps/s, {:.0f} steps/s wall-clock\n", result.steps_per_second(),
             steps / (result.start_up_seconds + result.total_seconds));
  fmt::print("  seconds     collect {:.3f}, learn {:.3f}, evaluate {:.3f}, start-up {:.3f}\n", sum.collect, sum.learn,
             result.evaluate_seconds, result.start_up_seconds);
}

void print_shares(const Accounting& accounting) {
  const TimeShares& shares = accounting.shares;
  fmt::print(
      "  time        of {}: work {:.0f} %, serial {:.0f} %, uneven {:.0f} %, transfer {:.0f} %, "
      "synchronisation {:.0f} %\n",
      workers_text(accounting), 100 * shares.work, 100 * shares.serial, 100 * shares.uneven, 100 * shares.transfer,
      100 * shares.synchronisation);
  if (shares.hand_over > 0.0) {
    fmt::print("  hand-over   {:.0f} % of that time, counted in transfer, went to calling the module's interpreter\n",
               100 * shares.hand_over);
  }
}

void print_files(const std::vector<std::filesystem::path>& files) {
  for (const std::filesystem::path& file : files) {
    std::error_code ignored;
    if (std::filesystem::exists(file, ignored)) fmt::print("  wrote       {}\n", shell_word(file.string()));
  }
}

}  // namespace prl
