// The commands of prl. Each gets the command line after the program's name, and returns the exit status.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/command_line.hpp"
#include "runner/cli/train_request.hpp"

namespace prl {

// Followed by a place and the command line of a run: this process acts for that run's learner, which has started it.
inline constexpr const char* kActorCommand = "act";

inline constexpr int kExitFailed = 1;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitInterrupted = 130;

inline constexpr Command kTrainCommand = {"train", "Train a policy and record its throughput and communication."};
inline constexpr Command kEvaluateCommand = {"evaluate", "Mean return of saved policies.", "", "--policy"};
inline constexpr Command kListCommand = {"list", "List environments, presets, algorithms and parallel modes."};
inline constexpr Command kTuneCommand = {
    "tune", "Search hyperparameters with parallel training runs.",
    "Examples:\n"
    "  prl tune --study study.toml --trials 16 --workers 2 --output found\n"
    "  prl tune --study study.toml --trials 27 --search asha --output found\n"
    "  prl tune --study study.toml --trials 8 --search pbt --place mpi --workers 4 \\\n"
    "           --output found\n"
    "Ctrl-C stops a study and saves its finished trials; --resume continues it.\n"
    "docs/tuning.md has the file's form."};

// `actor_place` is that of a spawned actor (actor_command.hpp), and empty in any other process.
int run_train(const std::vector<std::string>& arguments, const std::string& actor_place = "");
int run_profile(std::vector<std::string> arguments);
int run_evaluate(const std::vector<std::string>& arguments);
int run_list(const std::vector<std::string>& arguments);
// A study also succeeds if some of its trials have failed, but not if all have.
int run_tune(const std::vector<std::string>& arguments);

// The two parts of run_train(): for a network or a table from rollouts, and for the agents of a built-in task.
int train_in_rounds(const TrainRequest& request, const std::string& actor_place = "");
int train_table(const TrainRequest& request);

}  // namespace prl
