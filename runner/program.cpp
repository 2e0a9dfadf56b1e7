#include "runner/program.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "core/process/error_text.hpp"
#include "core/process/installed_file.hpp"
#include "core/process/subprocess.hpp"
#include "core/simulator.hpp"
#include "envs/external/python_request.hpp"
#include "parallel/transport/core_choice.hpp"
#include "runner/cli/actor_command.hpp"
#include "runner/cli/commands.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/machine.hpp"
#include "runner/io/run_record.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/mpi_launcher.hpp"
#include "runner/launch/slurm_job.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/processor_level.hpp"

namespace prl {
namespace {

// The commands that python/prl/commands.py implements.
struct PythonCommand {
  const char* name;
  const char* description;
};

constexpr std::array<PythonCommand, 8> kPythonCommands = {{
    {"advise", "Find the fastest parallel mode for your problem on this machine."},
    {"diagnose", "Find out why your own training script is slow."},
    {"plot", "Draw learning curves of records, or the timeline of a trace."},
    {"export", "Write a saved policy as safetensors."},
    {"reproduce", "Run the suite's studies, or make the tables for your --env or --study."},
    {"report", "Redraw a report, also as PDF and LaTeX, or compare several machines."},
    {"difference", "Compare the verdicts and figures of two results folders."},
    {"bench", "Run the benchmarks that a regular expression selects."},
}};

// Replaces this process by Python if `arguments` name such a command, or a --zoo file for it to read.
// Throws std::runtime_error.
void hand_over_to_python(const std::vector<std::string>& arguments) {
  const auto named = [&](const PythonCommand& command) { return arguments.front() == command.name; };
  const auto is_zoo = [](const std::string& word) {
    return word.starts_with("--") && known_spelling(word.substr(0, word.find('=')), {"--zoo"}) == "--zoo";
  };
  if (arguments.empty()) return;
  const bool trains = arguments.front() == "train" || arguments.front() == "profile";
  if (trains ? std::ranges::none_of(arguments, is_zoo) : std::ranges::none_of(kPythonCommands, named)) return;
  setenv("PRL_PROGRAM", general_program().c_str(), 1);
  std::vector<std::string> words = {
      own_python(), "-P", "-c",
      "import sys; sys.path.insert(0, sys.argv.pop(1)); from prl.commands import main; main()",
      installed_file("python/prl").parent_path().string()};
  words.insert(words.end(), arguments.begin(), arguments.end());
  replace_process(words);
  throw std::runtime_error(fmt::format("prl {} needs Python 3.14, and {} cannot be started ({}): set PRL_PYTHON",
                                       arguments.front(), words.front(), std::strerror(errno)));
}

// Uses of the suite that need the source tree, and so are targets of its Makefile.
struct MakeTarget {
  const char* name;
  const char* purpose;
};

constexpr std::array kMakeTargets = {MakeTarget{"bench", "runs the benchmarks that FILTER=regex selects"},
                                     MakeTarget{"regress", "checks for performance regressions"},
                                     MakeTarget{"plots", "redraws a report from its records"}};

std::vector<Command> all_commands() {
  std::vector<Command> commands = {kTrainCommand, kTuneCommand, kEvaluateCommand, kListCommand};
  for (const PythonCommand& command : kPythonCommands) commands.push_back({command.name, command.description});
  commands.push_back({"profile", "Time single steps and resets, as JSON; takes the options of train."});
  return commands;
}

std::string program_help() {
  std::string text =
      "Parallel reinforcement learning: any algorithm in any parallel mode, measured.\n"
      "Usage: prl COMMAND [OPTIONS]\n\nCommands:\n";
  for (const Command& command : all_commands()) {
    text += help_columns(std::string(command.name), std::string(command.description));
  }
  text += "\nIn the source folder (make help lists all targets):\n";
  for (const MakeTarget& target : kMakeTargets) text += fmt::format("  make {:<19}{}\n", target.name, target.purpose);
  return text +
         "\nprl COMMAND --help has each command's options; prl --version names the build.\n"
         "Exit status: 0; 1 the run failed; 2 bad input; 130 after Ctrl-C.\n";
}

[[noreturn]] void refuse_command(const std::vector<std::string>& arguments) {
  if (arguments.empty() && launched_rank_on_host() == 0) fmt::print(stderr, "{}\n", program_help());
  const std::string what = arguments.empty() ? "no command" : fmt::format("'{}' is no command", arguments.front());
  for (const MakeTarget& target : kMakeTargets) {
    if (arguments.empty() || !arguments.front().starts_with(target.name)) continue;
    throw UsageError(fmt::format("{}: in the source folder, make {} {}", what, target.name, target.purpose));
  }
  std::vector<std::string_view> names;
  for (const Command& command : all_commands()) names.push_back(command.name);
  throw UsageError(fmt::format("{}: give one of {}; see prl --help", what, fmt::join(names, ", ")));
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
  const std::string actor_place = take_actor_words(arguments);
  const std::string command = arguments.empty() ? "" : arguments.front();
  if (command == "train") return run_train(arguments, actor_place);
  if (command == "profile") return run_profile(arguments);
  if (command == "tune") return run_tune(arguments);
  if (command == "evaluate") return run_evaluate(arguments);
  if (command == "list") return run_list(arguments);
  if (command != "-h" && command != "--help") refuse_command(arguments);
  fmt::print("{}", program_help());
  return 0;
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
