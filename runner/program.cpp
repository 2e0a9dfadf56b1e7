#include "runner/program.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "core/process/error_text.hpp"
#include "core/simulator.hpp"
#include "parallel/transport/core_choice.hpp"
#include "runner/cli/actor_command.hpp"
#include "runner/cli/add_option.hpp"
#include "runner/cli/commands.hpp"
#include "runner/cli/distinct_files.hpp"
#include "runner/cli/environment_options.hpp"
#include "runner/cli/help_format.hpp"
#include "runner/cli/network_options.hpp"
#include "runner/cli/option_sources.hpp"
#include "runner/cli/option_spellings.hpp"
#include "runner/cli/option_values.hpp"
#include "runner/cli/python_commands.hpp"
#include "runner/cli/table_rollout_options.hpp"
#include "runner/cli/tabular_command.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/machine.hpp"
#include "runner/io/run_record.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/mpi_launcher.hpp"
#include "runner/launch/slurm_job.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/tune/tune_options.hpp"

namespace prl {
namespace {

constexpr const char* kTrainExamples =
    "Examples:\n"
    "  prl train --env Pendulum-v1 --preset tuned --steps 200k --evaluate-every 10\n"
    "  prl train --env py:my_env.py:MyEnv --collect processes --workers 4\n"
    "  prl train --collect mpi --workers 4 --agreement all-reduce --record run.json\n"
    "  prl train --algorithm q-learning --help     (tables have other options)\n"
    "A round is one training iteration. Ctrl-C saves the finished rounds.";

constexpr const char* kTabularExamples =
    "Examples:\n"
    "  prl train --algorithm q-learning --env Taxi-v4 --preset tuned --workers 2\n"
    "  prl train --algorithm sarsa --env CliffWalking-v1 --preset tuned\n"
    "  prl train --algorithm q-learning --env gym:FrozenLake-v1 --preset tuned\n"
    "A gym: or py: environment has the options of --experience rollouts --help.\n"
    "Ctrl-C stops a run and saves its record.";

constexpr const char* kProfileHelp =
    "Time single steps, resets and inference of one environment, and print JSON.\n"
    "Usage: prl profile [OPTIONS]\n\n"
    "It trains nothing, but takes the options that prl train --help-all lists.\n"
    "--record FILE writes the JSON to a file, and prl advise explains its figures.\n"
    "--no-steps only checks the options, and prints the configuration that they give.\n\n"
    "Example:\n"
    "  prl profile --env py:my_env.py:MyEnv --preset fast\n";

constexpr const char* kTuneExamples =
    "Examples:\n"
    "  prl tune --study study.toml --trials 16 --workers 2 --output found\n"
    "  prl tune --study study.toml --trials 27 --search asha --output found\n"
    "  prl tune --study study.toml --trials 8 --search pbt --place mpi --workers 4 \\\n"
    "           --output found\n"
    "Ctrl-C stops a study and saves its finished trials; --resume continues it.\n"
    "docs/tuning.md has the file's form.";

// Uses of the suite that need the source tree, and so are targets of its Makefile.
struct MakeTarget {
  const char* name;
  const char* purpose;
};

constexpr std::array kMakeTargets = {MakeTarget{"bench", "runs the benchmarks that FILTER=regex selects"},
                                     MakeTarget{"regress", "checks for performance regressions"},
                                     MakeTarget{"plots", "redraws a report from its records"}};

std::string program_footer() {
  std::string text = "In the source folder (make help lists all targets):\n";
  for (const MakeTarget& target : kMakeTargets) text += fmt::format("  make {:<19}{}\n", target.name, target.purpose);
  return text +
         "\nprl COMMAND --help has each command's options; prl --version names the build.\n"
         "Exit status: 0; 1 the run failed; 2 bad input; 130 after Ctrl-C.";
}

// Each of these has its own options of `prl train`.
enum class Training { kNetwork, kTableFromRollouts, kTableOfBuiltInTask };

struct CommandLine {
  CLI::App app{"Parallel reinforcement learning: any algorithm in any parallel mode, measured.", "prl"};
  TrainOptions train_options;
  TabularOptions tabular_options;
  TuneOptions tune_options;
  EvaluateOptions evaluate_options;
  ListOptions list_options;
  CLI::App* train = nullptr;
  CLI::App* tune = nullptr;
  CLI::App* evaluate = nullptr;
  CLI::App* list = nullptr;

  explicit CommandLine(Training training) {
    app.require_subcommand(1);
    app.formatter(std::make_shared<HelpFormat>());  // inherited by the commands that are added after it

    train = app.add_subcommand("train", "Train a policy and record its throughput and communication.");
    tune = app.add_subcommand("tune", "Search hyperparameters with parallel training runs.");
    evaluate = app.add_subcommand("evaluate", "Mean return of saved policies.");
    list = app.add_subcommand("list", "List environments, presets, algorithms and parallel modes.");
    // These are listed here, and run() handles them before parsing.
    for (const PythonCommand& command : kPythonCommands) app.add_subcommand(command.name, command.description);
    app.add_subcommand("profile", "Time single steps and resets, as JSON; takes the options of train.");
    app.footer(program_footer());
    train_options.table = training == Training::kTableFromRollouts;
    if (training == Training::kTableOfBuiltInTask) {
      add_tabular_options(*train, tabular_options);
    } else {
      add_train_options(*train, train_options);
    }
    train->set_help_all_flag("--help-all", "show all options")->group("Run");
    train->footer(training == Training::kNetwork ? kTrainExamples : kTabularExamples);
    add_tune_options(*tune, tune_options);
    tune->footer(kTuneExamples);
    add_evaluate_options();
    accept_usual_spellings(*tune);
    accept_usual_spellings(*evaluate);
    list->add_flag("--reasons", list_options.reasons, "every combination, and why it is unavailable");
    list->add_flag("--json", list_options.json, "as JSON, with build and machine");
  }

  void add_evaluate_options() {
    EvaluateOptions& o = evaluate_options;
    evaluate->add_option("--policy,policies", o.policies, "files written by prl train --save-policy")
        ->required()
        ->type_name("FILE")
        ->check(file_name());
    add_value(*evaluate, "--workers", o.workers, "N", "threads that share the episodes");
    evaluate->add_option("--env", o.environment, "environment; a Python one must be named [the policy's own]")
        ->type_name("NAME");
    add_environment_options(*evaluate, o.environment_options);
    evaluate->get_option("--first-worker-index")->default_str("above the training's")->each([&o](const std::string&) {
      o.first_worker_index_given = true;
    });
    add_network_options(*evaluate, o.module);
    add_value(*evaluate, "--episodes", o.episodes, "N", "episodes of each policy");
    add_value(*evaluate, "--seed", o.seed, "N", "seed of start states and samples")->check(seed_number());
    add_action_option(*evaluate, "--action", o.action)->each([&o](const std::string&) { o.action_given = true; });
    evaluate->add_flag_callback(
        "--sampled", [&o] { o.action = EvaluationAction::kSampled; }, "the same as --action sampled");
    evaluate->add_option("--record", o.record, "write returns and means (JSON) here")
        ->type_name("FILE")
        ->check(file_name());
  }
};

std::vector<std::string> option_names(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::Option* option : command.get_options()) names.push_back(option->get_name());
  std::sort(names.begin(), names.end());
  return names;
}

// The command that the first word names.
const CLI::App& command_of(const CLI::App& app, const std::vector<std::string>& arguments) {
  std::vector<std::string> names;
  for (const CLI::App* command : app.get_subcommands({})) {
    if (!arguments.empty() && command->get_name() == arguments.front()) return *command;
    names.push_back(command->get_name());
  }
  const std::string what = arguments.empty() ? "no command" : fmt::format("'{}' is no command", arguments.front());
  for (const MakeTarget& target : kMakeTargets) {
    if (arguments.empty() || !arguments.front().starts_with(target.name)) continue;
    throw UsageError(fmt::format("{}: in the source folder, make {} {}", what, target.name, target.purpose));
  }
  throw UsageError(fmt::format("{}: give one of {}; see prl --help", what, fmt::join(names, ", ")));
}

// A type of --help in words.
std::string expected_value(const std::string& type) {
  if (type == "N") return "a whole number that is not too large";
  if (type == "N|auto") return "a whole number that is not too large, or auto";
  if (type == "X") return "a number";
  return type;
}

bool has_option(Training training, const std::string& option) {
  return CommandLine(training).train->get_option_no_throw(option) != nullptr;
}

// Refuses the names that tutorials give to a table's settings, also in a --config file, with prl's own option.
void refuse_names_of_tutorials(const std::vector<std::string>& arguments) {
  const auto written = written_names(arguments);
  const auto refuse = [&written](std::initializer_list<const char*> names, const char* remedy) {
    for (const char* name : names) {
      require(!written.contains(name), fmt::format("prl train has no option '{}' for a table: give {}", name, remedy));
    }
  };
  refuse({"--learning-rate", "--alpha", "--lr"}, "--step-size, like 0.1");
  refuse({"--episodes", "--n-episodes", "--num-episodes", "--max-episodes", "--total-episodes"},
         "the run's length in --steps");
  refuse({"--epsilon-decay", "--epsilon-start", "--epsilon-end", "--epsilon-min", "--min-epsilon", "--start-epsilon",
          "--initial-epsilon", "--final-epsilon", "--exploration-fraction"},
         "the whole schedule in --epsilon, like linear:1:0.1:50%");
  refuse({"--discount", "--discount-factor"}, "--gamma");
}

// Why a table's training lacks an option that another kind of training has, or "" if none has it.
std::string why_not_for_table(const std::string& option) {
  if (option == "--episode-limit") return "a table from rollouts has no --episode-limit: give --max-episode-steps";
  if (option == "--env-arg") return "--env-arg is for Python environments: give --env gym:ID or py:FILE:CALLABLE";
  if (option == "--evaluate-every") return "the agents of a built-in task have no rounds: give --look-every, in steps";
  if (has_option(Training::kTableOfBuiltInTask, option)) return needs_built_in_task(option);
  if (has_option(Training::kTableFromRollouts, option)) {
    return fmt::format(
        "prl train has no option '{}' for a table, unless it learns from rollouts: give --experience rollouts",
        option);
  }
  if (!has_option(Training::kNetwork, option)) return "";
  return fmt::format(
      "prl train has no option '{}' for a table: it belongs to the algorithms that train a network, such as dqn", option);
}

// CLI11's errors as one line that says what was expected.
std::string explain(const CLI::ParseError& error, const CLI::App& command, bool tabular) {
  const std::string what = error.what();
  const std::string name = command.get_name();
  if (dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr && !command.remaining(true).empty()) {
    const std::string word = command.remaining(true).front();
    const std::string option = word.substr(0, word.find('='));
    if (const std::string reason = tabular ? why_not_for_table(option) : ""; !reason.empty()) return reason;
    return fmt::format("prl {} has no option '{}': {}", name, option,
                       suggestion(option, option_names(command), fmt::format("see prl {} --help", name)));
  }
  for (const CLI::Option* option : command.get_options()) {
    const std::string begin = fmt::format("Could not convert: {} = ", option->get_name());
    if (what.rfind(begin, 0) == 0) {
      if (tabular && option->get_name() == "--workers" && plain_words(what.substr(begin.size())) == "auto") {
        return "--workers auto needs rollouts, and the checkpoint's table was learned without them: give a number";
      }
      return fmt::format("{} cannot be '{}': give {}", option->get_name(), what.substr(begin.size()),
                         expected_value(option->get_type_name()));
    }
  }
  return fmt::format("{}; see prl {} --help", what, name);
}

std::vector<NamedFile> files_of(const CLI::App& command) {
  std::vector<NamedFile> files;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& value : option->results()) {
      if (option->get_type_name() == "FILE") files.push_back({option->get_name(), value});
      if ((option->get_name() == "--env" || option->get_name() == "--network") && value.starts_with("py:"))
        files.push_back({option->get_name(), value.substr(3, value.rfind(':') - 3)});
    }
  }
  return files;
}

Training training_of(const std::vector<std::string>& arguments, bool is_spawned_actor) {
  if (is_spawned_actor) return names_table(arguments) ? Training::kTableFromRollouts : Training::kNetwork;
  if (!asks_for_table(arguments)) return Training::kNetwork;
  return asks_for_rollouts(arguments) ? Training::kTableFromRollouts : Training::kTableOfBuiltInTask;
}

void announce_rollouts(const TrainOptions& options, const std::vector<std::string>& arguments) {
  if (options.progress == ProgressStyle::kNone || !auto_implies_rollouts(arguments)) return;
  const char* const defaults = options.base.preset.empty() ? ", and with another default --preset" : "";
  fmt::print(stderr, "--workers auto learns from rollouts{}. Its table equals that of --experience rollouts.\n", defaults);
}

int run(std::vector<std::string> arguments) {
  if (arguments.size() == 1 && arguments.front() == "--version") {
    fmt::print("prl {} (commit {})\n", PRL_VERSION, build_json().at("commit").get<std::string>());
    return 0;
  }
  if (!arguments.empty() && arguments.front() == "help") {
    std::erase(arguments, "help");
    arguments.emplace_back("--help");
  }
  hand_over_to_mpi_daemon(arguments);
  leave_interactive_step();
  hand_over_to_python(arguments);
  const bool profiles = !arguments.empty() && arguments.front() == "profile";
  if (profiles) arguments.front() = "train";
  const bool omits_steps = profiles && std::erase(arguments, "--no-steps") > 0;
  const std::string place = take_actor_words(arguments);
  const Training training = training_of(arguments, !place.empty());
  const bool tabular = training == Training::kTableOfBuiltInTask;
  CommandLine line(training);
  // A missing command is still bad input, which command_of() reports.
  if (arguments.empty() && launched_rank_on_host() == 0) fmt::print(stderr, "{}\n", line.app.help());
  const bool asks_for_help = !arguments.empty() && (arguments.front() == "-h" || arguments.front() == "--help");
  std::vector<std::string> words = arguments;
  const CLI::App& command = asks_for_help ? line.app : command_of(line.app, arguments);
  if (training != Training::kNetwork && place.empty()) refuse_names_of_tutorials(arguments);
  if (!asks_for_help && place.empty()) words = from_all_sources(arguments, option_names(command));
  line.train_options.parsed_words = words;
  std::reverse(words.begin(), words.end());  // CLI11 takes them from the back.
  try {
    line.app.parse(words);
  } catch (const CLI::Success& help) {
    if (!profiles) return line.app.exit(help);
    fmt::print("{}", kProfileHelp);
    return 0;
  } catch (const CLI::ParseError& error) {
    throw UsageError(explain(error, command, training != Training::kNetwork));
  }
  require_distinct_files(files_of(command));
  for (const std::string& word : arguments) {
    // The parser has seen it under another name, and the run says what this spelling means.
    if (word.starts_with("--target_entropy")) line.train_options.given.insert("--target_entropy");
  }
  if (line.train->parsed() && place.empty()) line.train_options.written = written_names(arguments);
  line.train_options.base.spawn.place = place;
  handle_interrupts();
  if (profiles && tabular) throw UsageError("this table has no steps to profile: give --experience rollouts");
  if (profiles) return run_profile(line.train_options, !omits_steps);
  if (tabular && line.train->parsed()) return run_train_tabular(line.tabular_options, arguments);
  if (training == Training::kTableFromRollouts && place.empty()) announce_rollouts(line.train_options, arguments);
  if (line.train->parsed()) return run_train(line.train_options, arguments);
  if (line.tune->parsed()) return run_tune(line.tune_options, arguments);
  if (line.evaluate->parsed()) return run_evaluate(line.evaluate_options);
  return run_list(line.list_options);
}

// What was printed may only now meet a full disk.
void flush_output() {
  if (std::fflush(stdout) != 0) {
    throw std::runtime_error(
        fmt::format("cannot write to standard output: {}; make room, or send it elsewhere", std::strerror(errno)));
  }
}

// Mostly all ranks have the error. The host's first one then tells it, and the launcher stops the others while they wait.
void tell_error_of_some_ranks(const char* error) {
  if (launched_rank_on_host() == 0) return fmt::print(stderr, "prl: {}\n", error);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  while (std::chrono::steady_clock::now() < deadline) {
    if (stop_requested().load()) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  fmt::print(stderr, "prl: rank {}: {}\n", launched_rank(), error);
}

}  // namespace

int run_program(int argc, char** argv) {
  try {
    assumed_cores();  // a wrong value must not show only once the record is written
    as_usage_error([] { core_policy(); });
    const int status = run({argv + 1, argv + argc});
    flush_output();
    return status;
  } catch (const EnvironmentStopped&) {
    end_job_before_mpi(kExitInterrupted);
    return kExitInterrupted;
  } catch (const UnusableEnvironment& error) {
    tell_error_of_some_ranks(error.what());
    end_job_before_mpi(kExitUsage);
    return kExitUsage;
  } catch (const UsageError& error) {
    // All ranks of a launcher's job have the same command line, and those of a host the same files: one of them says what is
    // wrong.
    if (launched_rank_on_host() == 0) fmt::print(stderr, "prl: {}\n", error.what());
    end_job_before_mpi(kExitUsage);
    return kExitUsage;
  } catch (const std::exception& error) {
    // Whoever read the output has left, as `head` does.
    if (errno == EPIPE && std::ferror(stdout) != 0) return kExitFailed;
    fmt::print(stderr, "prl: {}\n", error_text(error));
    end_job_before_mpi(kExitFailed);
    return kExitFailed;
  }
}

}  // namespace prl
