#include "core/accounting/time_account.hpp"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <new>
#include <utility>

#include "core/accounting/cpu_history.hpp"
#include "core/accounting/part_history.hpp"
#include "core/accounting/run_accounts.hpp"
#include "core/accounting/update_parts.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/process/interval_clock.hpp"
#include "core/process/trace.hpp"

namespace prl {

// The last update whose parts were timed apart, and the merged ones that follow it (update_parts.hpp).
struct UpdateSample {
  double gradients_before = 0.0;  // the account's totals when it began
  double optimiser_before = 0.0;
  double optimiser_share = 0.0;
  bool merging = false;  // kGradients then stands for both parts
  int merged_updates_left = 0;
};

struct alignas(kCacheLineBytes) ThreadAccount {
  ThreadAccount(double start, double opened_at, bool warm_up) : warming_up(warm_up), history(start), cpu(opened_at) {}

  TimePart part = TimePart::kWaiting;
  std::uint8_t roles = 0;
  bool warming_up;
  int process = getpid();
  std::int64_t steps_until_sample = 0;
  std::int64_t weight_of_sample = 1;  // the steps that the next timed one stands for
  double hosted_step_seconds = 0.0;
  double sampled_environment_seconds = 0.0;
  double sampled_inference_seconds = 0.0;
  UpdateSample update;
  StepCounts counts;
  PartHistory history;
  CpuHistory cpu;
};

namespace {

// Timing a step costs about 80 ns, which is then 0.5 % of collecting.
constexpr double kSecondsBetweenSamples = 16e-6;
constexpr double kMostStepsBetweenSamples = 255.0;
// Timing an update takes three readings of the clock, which is then about 0.2 % of learning.
constexpr double kSecondsBetweenTimedUpdates = 32e-6;
constexpr double kMostMergedUpdates = 63.0;

// The start of the shared memory. The accounts follow it.
struct alignas(kCacheLineBytes) BoardHeader {
  std::atomic<std::size_t> opened{0};
};

// Written before workers start, except for the leader's span.
struct Board {
  BoardHeader* header = nullptr;
  std::size_t capacity = 0;
  pid_t owner = 0;
  unsigned run = 0;
  bool warm_up = false;
  double start = 0.0;
  std::optional<IntervalClock> clock;
  alignas(kCacheLineBytes) TimeSpan span;

  ThreadAccount* account(std::size_t index) const { return reinterpret_cast<ThreadAccount*>(header + 1) + index; }
};

Board board;
thread_local ThreadAccount* active_account = nullptr;  // null within an UntimedScope
thread_local unsigned run_of_account = 0;

// A trace compares the moments of several ranks, so it needs the clock that they share.
double now() { return tracing || !board.clock ? trace_seconds() : board.clock->seconds(); }

std::optional<Activity> activity_of(TimePart part) {
  switch (part) {
    case TimePart::kEnvironments:
    case TimePart::kResets:
    case TimePart::kInference:
    case TimePart::kRollout:
      return Activity::kCollect;
    case TimePart::kGradients:
    case TimePart::kOptimiser:
    case TimePart::kOther:
      return Activity::kLearn;
    case TimePart::kTransfer:
    case TimePart::kHandOver:
      return Activity::kTransfer;
    case TimePart::kEvaluation:
      return Activity::kEvaluate;
    default:
      return std::nullopt;
  }
}

[[gnu::noinline]] void trace_part(TimePart part, double begin, double end) {
  if (const std::optional<Activity> activity = activity_of(part)) trace_between(*activity, begin, end);
}

void spend(ThreadAccount& account, TimePart part, double until) {
  if (tracing) trace_part(part, account.history.since(), until);
  if (part == TimePart::kGradients && account.update.merging) {
    const double since = account.history.since();
    account.history.spend(TimePart::kOptimiser, since + account.update.optimiser_share * (until - since));
  }
  account.history.spend(part, until);
  account.cpu.read_if_due(until);
}

// Decides from the timed update that has just ended how many of the next ones are merged.
void plan_merged_updates(ThreadAccount& account) {
  UpdateSample& update = account.update;
  const double optimiser = account.history.total(TimePart::kOptimiser) - update.optimiser_before;
  const double both = account.history.total(TimePart::kGradients) - update.gradients_before + optimiser;
  if (optimiser <= 0.0 || both <= optimiser || both >= kSecondsBetweenTimedUpdates) return;
  update.merging = true;
  update.optimiser_share = optimiser / both;
  update.merged_updates_left = static_cast<int>(std::min(kSecondsBetweenTimedUpdates / both, kMostMergedUpdates)) - 1;
}

void forget_account() {
  active_account = nullptr;
  run_of_account = 0;
}

void open_account() {
  run_of_account = board.run;
  active_account = nullptr;
  if (board.header == nullptr) return;
  const std::size_t index = board.header->opened.fetch_add(1, std::memory_order_relaxed);
  if (index >= board.capacity) return;
  active_account = new (board.account(index)) ThreadAccount(board.start, now(), board.warm_up);
}

// A clock that stands still while the thread is in another part, such as a reset within a step.
double rollout_seconds(const ThreadAccount& account) {
  return account.history.total(TimePart::kRollout) + (now() - account.history.since());
}

ThreadTimes times_of(const ThreadAccount& account, TimeSpan span) {
  PartSeconds seconds = account.history.between(span.begin, span.end, account.part);
  const double rollouts = std::exchange(seconds[TimePart::kRollout], 0.0);
  const double sampled = account.sampled_environment_seconds + account.sampled_inference_seconds;
  const double inference_share = sampled > 0.0 ? account.sampled_inference_seconds / sampled : 0.0;
  seconds[TimePart::kInference] += rollouts * inference_share;
  seconds[TimePart::kEnvironments] += rollouts * (1.0 - inference_share);
  return {0, account.process, account.roles, seconds, account.counts};
}

// A pool thread of an earlier run may still point into the memory, so it is used again and never unmapped.
void reserve_accounts(std::size_t threads) {
  if (board.owner == getpid() && threads <= board.capacity) {
    board.header->opened.store(0);
    return;
  }
  void* const memory = mmap(nullptr, sizeof(BoardHeader) + threads * sizeof(ThreadAccount), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  const bool mapped = memory != MAP_FAILED;
  board.header = mapped ? new (memory) BoardHeader : nullptr;
  board.owner = mapped ? getpid() : 0;
  board.capacity = threads;
}

}  // namespace

void start_accounts(std::size_t threads, bool warm_up) {
  if (board.run++ == 0) pthread_atfork(nullptr, nullptr, forget_account);
  forget_account();
  reserve_accounts(threads);
  board.warm_up = warm_up;
  board.clock.emplace();
  board.start = now();
  board.span = {};
}

bool accounts_started() { return board.run > 0; }

double account_seconds() { return now(); }

void set_timed_span(TimeSpan span) {
  if (active_account != nullptr) board.span = span;
}

TimeSpan timed_span() { return board.span; }

std::optional<std::vector<ThreadTimes>> read_accounts(TimeSpan span) {
  if (board.header == nullptr) return std::nullopt;
  const std::size_t opened = board.header->opened.load();
  if (opened > board.capacity) return std::nullopt;
  std::vector<ThreadTimes> threads;
  threads.reserve(opened);
  for (std::size_t index = 0; index < opened; ++index) threads.push_back(times_of(*board.account(index), span));
  return threads;
}

std::vector<double> read_cpu_seconds(TimeSpan span) {
  std::vector<double> seconds(board.header->opened.load());
  for (std::size_t index = 0; index < seconds.size(); ++index)
    seconds[index] = board.account(index)->cpu.seconds_in(span);
  std::ranges::sort(seconds, std::greater<>());
  return seconds;
}

void take_role(ThreadRole role) {
  if (run_of_account != board.run) open_account();
  if (active_account != nullptr) active_account->roles |= static_cast<std::uint8_t>(role);
}

TimePart switch_to(TimePart part) {
  ThreadAccount* const account = active_account;
  if (account == nullptr || account->part == part) return part;
  const TimePart before = std::exchange(account->part, part);
  spend(*account, before, now());
  return before;
}

void switch_to_gradients() {
  ThreadAccount* const account = active_account;
  if (account == nullptr) return;
  UpdateSample& update = account->update;
  if (update.merged_updates_left > 0) {
    --update.merged_updates_left;
    switch_to(TimePart::kGradients);
    return;
  }
  spend(*account, std::exchange(account->part, TimePart::kGradients), now());
  const bool was_merged = std::exchange(update.merging, false);
  if (!was_merged) plan_merged_updates(*account);
  update.gradients_before = account->history.total(TimePart::kGradients);
  update.optimiser_before = account->history.total(TimePart::kOptimiser);
}

void switch_to_optimiser() {
  const bool merging = active_account != nullptr && active_account->update.merging;
  switch_to(merging ? TimePart::kGradients : TimePart::kOptimiser);
}

void end_merged_updates() {
  if (active_account == nullptr) return;
  active_account->update.merging = false;
  active_account->update.merged_updates_left = 0;
}

TimePart current_part() { return active_account != nullptr ? active_account->part : TimePart::kUntimed; }

void reassign(TimePart part, double seconds) {
  ThreadAccount* const account = active_account;
  if (account == nullptr || account->part == part || !(seconds > 0.0)) return;
  spend(*account, part, std::min(account->history.since() + seconds, now()));
}

void reassign_last(TimePart part, double seconds) {
  ThreadAccount* const account = active_account;
  if (account == nullptr) return;
  const double end = now();
  spend(*account, account->part, std::max(account->history.since(), end - seconds));
  spend(*account, part, end);
}

void note_timed_resets() {
  if (active_account != nullptr) active_account->counts.timed_resets = true;
}

void note_hosted_step(double seconds) {
  if (active_account != nullptr) active_account->hosted_step_seconds = seconds;
}

UntimedScope::UntimedScope(TimePart part) : scope_(part), account_(std::exchange(active_account, nullptr)) {
  if (account_ != nullptr) account_->cpu.read(now());
}

UntimedScope::~UntimedScope() {
  if (account_ != nullptr) account_->cpu.skip_to(now());
  active_account = account_;
}

RolloutClock::RolloutClock(bool charged) {
  take_role(ThreadRole::kActor);
  before_ = switch_to(TimePart::kRollout);
  if (active_account == nullptr) return;
  if (charged) active_account->warming_up = false;
  if (active_account->warming_up) return;
  account_ = active_account;
  next_timed_ = account_->steps_until_sample;
}

RolloutClock::~RolloutClock() {
  switch_to(before_);
  if (account_ == nullptr) return;
  account_->steps_until_sample = next_timed_ - steps_;
  account_->counts.steps += steps_;
  account_->counts.resets += resets_;
}

void RolloutClock::begin_sample() {
  inference_seconds_ = 0.0;
  environment_seconds_ = 0.0;
  account_->hosted_step_seconds = 0.0;
  lap_begin_ = rollout_seconds(*account_);
}

double RolloutClock::lap() {
  const double begin = std::exchange(lap_begin_, rollout_seconds(*account_));
  return std::max(0.0, lap_begin_ - begin);
}

// A sample's weight comes from the sample before it. Its own length would give short steps too much weight.
void RolloutClock::end_sample() {
  ThreadAccount& account = *account_;
  const double step_seconds = environment_seconds_ + account.hosted_step_seconds;
  const auto weight = static_cast<double>(account.weight_of_sample);
  account.sampled_environment_seconds += weight * environment_seconds_;
  account.sampled_inference_seconds += weight * inference_seconds_;
  account.counts.times.add(step_seconds, account.weight_of_sample);
  const double seconds = std::max(step_seconds + inference_seconds_, kSecondsBetweenSamples / kMostStepsBetweenSamples);
  const auto skipped = static_cast<std::int64_t>(kSecondsBetweenSamples / seconds);
  account.weight_of_sample = skipped + 1;
  next_timed_ = steps_ + skipped;
}

}  // namespace prl
