
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string_view>

#include "core/process/warning.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "runner/cli/commands.hpp"
#include "runner/cli/run_summary.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/rank_reports.hpp"
#include "runner/tune/search_methods.hpp"
#include "runner/tune/study_record.hpp"
#include "runner/tune/trial_places.hpp"

namespace prl {
namespace {

// Where the workers that run trials are.
enum class TunePlace { kProcesses, kMpi, kThreads };

struct TuneOptions {
  std::filesystem::path study;
  std::filesystem::path output;
  SearchKind search = SearchKind::kRandom;
  TunePlace place = TunePlace::kProcesses;
  int workers = 1;
  std::optional<int> trials;  // none: kTrials, or every combination of a grid
  bool resume = false;
  ProgressStyle progress = ProgressStyle::kAuto;
};

constexpr int kTrials = 8;
constexpr int kMostTrials = 100'000;
constexpr int kMostTuneWorkers = 4096;

std::string name_of(TunePlace place) {
  if (place == TunePlace::kThreads) return "threads";
  return place == TunePlace::kProcesses ? "processes" : "mpi";
}

bool may_use_gpu(const Study& study) {
  const auto names_gpu = [](const std::string& word) { return word.starts_with("--device=cuda"); };
  const auto draws_device = [](const Dimension& dimension) { return dimension.option == "--device"; };
  return std::ranges::any_of(study.train, names_gpu) || std::ranges::any_of(study.plan.space, draws_device);
}

// What a person sees while a study goes on, on standard error: one line that is rewritten on a terminal, else a line a
// trial; failures always.
class StudyProgress {
 public:
  explicit StudyProgress(ProgressStyle style)
      : shown_(style != ProgressStyle::kNone),
        rewrite_(style == ProgressStyle::kAuto && ::isatty(STDERR_FILENO) != 0) {}

  void show(const TrialResult& ended, std::size_t ended_trials, std::size_t running) {
    if (ended.objective && (!best_ || *ended.objective > *best_)) best_ = ended.objective;
    const std::string name = fmt::format("trial {} stage {}", ended.trial.number, ended.trial.stage);
    if (!ended.objective) {
      finish();
      fmt::print(stderr, "prl: {} failed: {}\n", name, ended.error);
    }
    if (!shown_) return;
    const std::string best = best_ ? ", best " + return_figure(*best_, 2) : "";
    if (rewrite_) {
      fmt::print(stderr, "\r\033[K{} runs ended, {} running{}", ended_trials, running, best);
      open_line_ = true;
    } else if (ended.objective) {
      fmt::print(stderr, "{}: {} after {:.1f} s{}\n", name, return_figure(*ended.objective, 2),
                 ended.ended_seconds - ended.started_seconds, best);
    }
  }

  void finish() {
    if (open_line_) fmt::print(stderr, "\n");
    open_line_ = false;
  }

 private:
  bool shown_;
  bool rewrite_;
  bool open_line_ = false;
  std::optional<double> best_;
};

void check(const TuneOptions& options) {
  const int trials = options.trials.value_or(kTrials);
  require(trials >= 1 && trials <= kMostTrials,
          fmt::format("--trials is {}: give a whole number from 1 to {}", trials, kMostTrials));
  require(options.workers >= 1 && options.workers <= kMostTuneWorkers,
          fmt::format("--workers is {}: give a whole number from 1 to {}", options.workers, kMostTuneWorkers));
  require(options.search != SearchKind::kPopulation || trials >= 2,
          "--search pbt needs a population whose members copy each other: give at least 2 --trials");
  const int ranks = launched_ranks();
  require(
      options.place == TunePlace::kMpi || ranks <= 1,
      fmt::format("started by a launcher with {} ranks but --place is {}: give --place mpi, or start prl without the "
                  "launcher",
                  ranks, name_of(options.place)));
  require(options.place != TunePlace::kMpi || ranks == 0 || ranks == options.workers,
          fmt::format("--workers {} but the launcher started {} ranks: give --workers {} or start as many ranks as "
                      "workers",
                      options.workers, ranks, ranks));
}

// Every combination, unless fewer are asked for.
int trials_of_grid(const TuneOptions& options, const SettingSpace& space) {
  const int combinations = combinations_of(space);
  if (!options.trials && combinations > kMostTrials) {
    throw UsageError(
        fmt::format("--search grid has more than {} combinations: give fewer values, or the --trials that "
                    "are to be run of them",
                    kMostTrials));
  }
  return std::min(options.trials.value_or(combinations), combinations);
}

// Whether all trials can be run by threads is known before anything is; what a trial draws it says itself.
void check_for_threads(const Study& study) {
  for (const std::string& word : study.train) {
    if (word.rfind("--collect=", 0) != 0 || plain_words(word) == "--collect=serial") continue;
    throw UsageError(
        fmt::format("--place threads with train.collect {}: a process with threads must not fork, and oneTBB's number "
                    "of threads is the whole process's; omit collect, or use --place processes",
                    word.substr(std::string_view("--collect=").size())));
  }
}

int run_on(TrialPlace& place, const Study& study, const TuneOptions& options,
           const std::vector<std::string>& arguments) {
  std::vector<std::string> words = study.train;
  for (const Dimension& dimension : study.plan.space) {
    words.insert(words.end(), dimension.values.begin(), dimension.values.end());
  }
  const StudyFolder folder(options.output, plan_json(study), options.resume, words);
  StudyProgress progress(options.progress);
  const StudyOutcome outcome = run_study(
      study, folder, place, stop_requested(),
      [&](const TrialResult& ended, std::size_t all, std::size_t running) { progress.show(ended, all, running); });
  progress.finish();
  folder.save_study(study_json(command_text(arguments), study, name_of(options.place), outcome));
  const TrialResult* best = best_of(outcome.results);
  if (options.progress != ProgressStyle::kNone) {
    fmt::print("{}", study_table(study, outcome.results));
    fmt::print("{} of {} trials, {} runs in {:.1f} s with {} workers", prl::name_of(study.plan.kind), study.plan.trials,
               outcome.results.size(), outcome.seconds, place.workers());
    if (best != nullptr) fmt::print(", best {}: trial {}", return_figure(*best->objective, 2), best->trial.number);
    fmt::print("\n");
  }
  if (outcome.interrupted) return kExitInterrupted;
  return best != nullptr ? 0 : kExitFailed;
}

OptionList tune_options(TuneOptions& o) {
  OptionList options;
  options.add("--study", value_of(o.study), "TOML file with search space and objective (required)");
  options.add("--output", value_of(o.output), "folder of the study's results (required)").typed("FOLDER");
  options.add("--search", choice_of(o.search, {"random", "grid", "asha", "pbt"}),
              "random search, every combination of choices, asynchronous successive halving, or population based "
              "training");
  options.add("--trials", value_of(o.trials), "trials, or members of a population [8; grid: every combination]");
  options.add("--workers", value_of(o.workers), "trials that run at once");
  options.add("--place", choice_of(o.place, {"processes", "mpi", "threads"}), "where trials run");
  options.add("--resume", value_of(o.resume), "resume the study in the folder: run what is missing or failed").typed("");
  add_progress_option(options, o.progress);
  return options;
}

}  // namespace

int run_tune(const std::vector<std::string>& arguments) {
  TuneOptions options;
  const std::optional<Settings> settings = read_command(kTuneCommand, tune_options(options), arguments);
  if (!settings) return 0;
  for (const char* option : {"--study", "--output"}) {
    require(settings->has(option), fmt::format("{} is required; see prl tune --help", option));
  }
  handle_interrupts();
  check(options);
  Study study = read_study(options.study, options.search, options.trials.value_or(kTrials));
  if (options.search == SearchKind::kGrid) study.plan.trials = trials_of_grid(options, study.plan.space);
  const bool leaves_threads = options.place == TunePlace::kThreads && may_use_gpu(study);
  if (leaves_threads) print_warning("trials with --device cuda run as processes, since a process takes one GPU");
  if (options.place == TunePlace::kProcesses || leaves_threads) {
    TuneOptions in_processes = options;
    in_processes.place = TunePlace::kProcesses;
    TrialProcesses place(options.workers, true);
    return run_on(place, study, in_processes, arguments);
  }
  if (options.place == TunePlace::kThreads) {
    check_for_threads(study);
    TrialThreads place(options.workers);
    return run_on(place, study, options, arguments);
  }
  const bool is_descriptor = options.study == "/dev/stdin" || options.study.parent_path() == "/dev/fd";
  require(std::filesystem::is_regular_file(options.study) && !is_descriptor,
          fmt::format("--study {} can be read only once, and with --place mpi every rank reads it: give a file",
                      options.study.string()));
  if (launched_ranks() == 0) start_under_mpirun(options.workers, arguments);
  MpiSession session;
  int status = 0;
  tell_errors_of_rank(session.rank(), [&] {
    check_joined_ranks(session.size());
    if (session.rank() > 0) return serve_trials(session);
    TrialRanks place(session);
    status = run_on(place, study, options, arguments);
  });
  return status;
}

}  // namespace prl
