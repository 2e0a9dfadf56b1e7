#include "runner/cli/progress.hpp"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "runner/cli/run_summary.hpp"

namespace prl {
namespace {

constexpr double kSecondsBetweenPlainLines = 5.0;
constexpr double kSecondsBetweenRewrites = 0.1;

// Columns of the terminal; 80 where it does not say.
std::size_t terminal_columns() {
  winsize size{};
  const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return known ? size.ws_col : 80;
}

std::string as_time(double seconds) {
  const long whole = static_cast<long>(seconds + 0.5);
  return fmt::format("{}:{:02d}", whole / 60, whole % 60);
}

// The newest mean return on the curve: of an evaluation where there is one.
std::string newest_return(const TrainingResult& so_far) {
  for (auto point = so_far.curve.rbegin(); point != so_far.curve.rend(); ++point) {
    if (!point->evaluation && point->training_episodes == 0) continue;
    const double mean = point->evaluation ? point->evaluation->mean()
                                          : point->training_return_sum / static_cast<double>(point->training_episodes);
    return fmt::format("  {}return {}", point->evaluation ? "" : "training ", return_figure(mean));
  }
  return "";
}

}  // namespace

Progress::Progress(ProgressStyle style, long rounds, int warmup_rounds, long rounds_before, long step_budget)
    : enabled_(style != ProgressStyle::kNone),
      rewrite_(style == ProgressStyle::kAuto && ::isatty(STDERR_FILENO) != 0),
      rounds_(rounds),
      step_budget_(step_budget),
      warmup_rounds_(warmup_rounds),
      counted_before_(std::max(0L, rounds_before - warmup_rounds)),
      counted_from_seconds_(monotonic_seconds()),
      last_seconds_(counted_from_seconds_) {}

Progress::~Progress() { finish(); }

std::string Progress::line(long rounds_done, const TrainingResult& so_far) const {
  const long steps = so_far.warmup_steps + so_far.environment_steps;
  std::string text = fmt::format("round {}/{}  {} steps", rounds_done, rounds_ + warmup_rounds_, steps);
  if (step_budget_ > 0) {
    text = fmt::format("round {}  {}/{} steps", rounds_done, steps, so_far.warmup_steps + step_budget_);
  }
  const long counted = rounds_done - warmup_rounds_;
  if (counted <= 0) return text + "  warming up";
  long rounds_left = rounds_ - counted;
  if (step_budget_ > 0) {
    const long mean_steps_of_round = std::max(1L, so_far.environment_steps / counted);
    rounds_left = std::clamp((step_budget_ - so_far.environment_steps) / mean_steps_of_round, 0L, rounds_left);
  }
  const double elapsed = monotonic_seconds() - counted_from_seconds_;
  const double left = elapsed / static_cast<double>(counted - counted_before_) * static_cast<double>(rounds_left);
  return text +
         fmt::format("  {:.0f} steps/s{}  {} left", so_far.steps_per_second(), newest_return(so_far), as_time(left));
}

void Progress::show(long rounds_done, const TrainingResult& so_far) {
  if (!enabled_) return;
  const double now = monotonic_seconds();
  if (rounds_done <= warmup_rounds_) counted_from_seconds_ = now;  // Warm-up rounds say nothing about the others' time.
  const bool has_spent_budget = step_budget_ > 0 && so_far.environment_steps >= step_budget_;
  const bool last = has_spent_budget || rounds_done == rounds_ + warmup_rounds_;
  if (!last && now - last_seconds_ < (rewrite_ ? kSecondsBetweenRewrites : kSecondsBetweenPlainLines)) return;
  last_seconds_ = now;
  std::string text = line(rounds_done, so_far);
  if (rewrite_) {
    // A line that the terminal wraps could not be rewritten.
    text.resize(std::min(text.size(), terminal_columns() - 1));
    // Clearing to the end of the line takes away what a longer line before left there.
    text = fmt::format("\r{}\033[K", text);
  } else {
    text += '\n';
  }
  std::fputs(text.c_str(), stderr);
  open_line_ = rewrite_;
}

void Progress::finish() {
  if (open_line_) std::fputs("\n", stderr);
  open_line_ = false;
}

}  // namespace prl
