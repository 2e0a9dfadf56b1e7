#include "runner/loop/loss_split.hpp"

#include <algorithm>
#include <initializer_list>
#include <numeric>
#include <vector>

namespace prl {
namespace {

// The seconds of some threads in some parts.
struct Load {
  int threads = 0;
  double sum = 0.0;
  double most = 0.0;

  // For how long `slots` threads are idle while the busiest one does its share.
  double idle_among(int slots) const { return std::max(0.0, slots * most - sum); }
};

struct IdleSeconds {
  double serial = 0.0;
  double uneven = 0.0;
};

Load load_of(std::span<const ThreadTimes> threads, std::initializer_list<TimePart> parts,
             std::optional<ThreadRole> role = std::nullopt) {
  Load load;
  for (const ThreadTimes& thread : threads) {
    if (thread.has(ThreadRole::kProgress) || (role && !thread.has(*role))) continue;
    double seconds = 0.0;
    for (const TimePart part : parts) seconds += thread.seconds[part];
    ++load.threads;
    load.sum += seconds;
    load.most = std::max(load.most, seconds);
  }
  return load;
}

// The workers' steps are not compared one by one, which would take longer messages. Their histograms give the mean of
// the slowest step instead.
double slowest_steps_seconds(std::span<const ThreadTimes> threads) {
  std::vector<StepTimes> times;
  std::int64_t steps = 0;
  double busiest_seconds = 0.0;
  double busiest_mean = 0.0;
  for (const ThreadTimes& thread : threads) {
    times.push_back(thread.counts.times);
    steps = std::max(steps, thread.counts.steps);
    busiest_seconds = std::max(busiest_seconds, thread.seconds[TimePart::kEnvironments]);
    busiest_mean = std::max(busiest_mean, StepTimes::expected_maximum({&thread.counts.times, 1}));
  }
  // Both means come from the same bins, so the bins' rounding cancels.
  return busiest_seconds + static_cast<double>(steps) * (StepTimes::expected_maximum(times) - busiest_mean);
}

IdleSeconds idle_while_collecting(std::span<const ThreadTimes> threads, const WorkDivision& division,
                                  const CollectSeconds& collect) {
  const int without_share = division.ideal_speedup - division.actors;
  if (division.central_inference) {
    Load steps = load_of(threads, {TimePart::kEnvironments, TimePart::kResets});
    // A worker's reset holds up all others, and seldom falls into the same step as theirs.
    steps.most = slowest_steps_seconds(threads) + load_of(threads, {TimePart::kResets}).sum;
    const double inference = load_of(threads, {TimePart::kInference}).idle_among(division.ideal_speedup);
    return {inference + without_share * steps.most, steps.idle_among(division.actors)};
  }
  Load rollouts{division.actors, division.actors * collect.of_mean_worker, collect.of_slowest_worker};
  // A worker's seconds are those of its slowest thread.
  if (division.threads_per_worker > 1) {
    rollouts.sum = load_of(threads, {TimePart::kEnvironments, TimePart::kResets, TimePart::kInference}).sum;
  }
  return {without_share * rollouts.most, rollouts.idle_among(division.actors)};
}

IdleSeconds idle_in_turn(std::span<const ThreadTimes> threads, const WorkDivision& division,
                         const CollectSeconds& collect) {
  IdleSeconds idle = idle_while_collecting(threads, division, collect);
  for (const TimePart part : {TimePart::kGradients, TimePart::kOptimiser}) {
    const Load learning = load_of(threads, {part}, ThreadRole::kLearner);
    idle.uneven += learning.idle_among(learning.threads);
    idle.serial += std::max(0, division.ideal_speedup - learning.threads) * learning.most;
  }
  idle.serial += load_of(threads, {TimePart::kOther}).idle_among(division.ideal_speedup);
  return idle;
}

IdleSeconds idle_side_by_side(Load work, const WorkDivision& division, const CollectSeconds& collect) {
  if (division.actors_in_step) work.most = std::max(work.most, collect.of_slowest_worker);
  return {0.0, work.idle_among(division.ideal_speedup)};
}

}  // namespace

void CollectSeconds::add_round(std::span<const double> worker_seconds) {
  if (worker_seconds.empty()) return;
  const double sum = std::accumulate(worker_seconds.begin(), worker_seconds.end(), 0.0);
  of_slowest_worker += std::ranges::max(worker_seconds);
  of_mean_worker += sum / static_cast<double>(worker_seconds.size());
}

void fit_to_window(ThreadTimes& thread, double window_seconds) {
  PartSeconds& seconds = thread.seconds;
  const auto sum = [&seconds] { return std::accumulate(seconds.values.begin(), seconds.values.end(), 0.0); };
  seconds[TimePart::kEvaluation] = 0.0;
  seconds[TimePart::kUntimed] = 0.0;
  const double surplus = sum() - window_seconds;
  if (thread.has(ThreadRole::kLeader)) {
    seconds[TimePart::kOther] -= std::clamp(surplus, 0.0, seconds[TimePart::kOther]);
  } else {
    seconds[TimePart::kWaiting] -= std::min(surplus, seconds[TimePart::kWaiting]);
  }
  const double left = sum();
  if (left <= 0.0) return;
  for (double& part : seconds.values) part *= window_seconds / left;
}

TimeShares split_losses(std::span<const ThreadTimes> threads, const WorkDivision& division,
                        const CollectSeconds& collect, double window_seconds) {
  const Load work = load_of(threads, {TimePart::kEnvironments, TimePart::kResets, TimePart::kInference,
                                      TimePart::kGradients, TimePart::kOptimiser, TimePart::kOther});
  const Load transfer = load_of(threads, {TimePart::kTransfer, TimePart::kHandOver});
  // A pool can have more threads than may work at once, and their parts can overlap by a moment.
  const double capacity = std::max(division.ideal_speedup * window_seconds, work.sum + transfer.sum);
  const double all_idle = capacity - (work.sum + transfer.sum);

  IdleSeconds idle =
      division.side_by_side ? idle_side_by_side(work, division, collect) : idle_in_turn(threads, division, collect);
  // Without a barrier between two kinds of work, a thread can catch up, so the causes can exceed the idle time.
  if (const double explained = idle.serial + idle.uneven; explained > all_idle) {
    idle.serial *= all_idle / explained;
    idle.uneven *= all_idle / explained;
  }
  const double rest = std::max(0.0, all_idle - idle.serial - idle.uneven);
  // Between hosts the rest is data in flight. On one host, threads can only wait for another one's transfers.
  const double awaiting_data =
      division.across_hosts ? rest : std::min(rest, transfer.idle_among(division.ideal_speedup));
  const Load hand_over = load_of(threads, {TimePart::kHandOver});
  const double awaiting_hand_over = std::min(awaiting_data, hand_over.idle_among(division.ideal_speedup));
  return {.work = work.sum / capacity,
          .transfer = (transfer.sum + awaiting_data) / capacity,
          .serial = idle.serial / capacity,
          .uneven = idle.uneven / capacity,
          .synchronisation = (rest - awaiting_data) / capacity,
          .hand_over = (hand_over.sum + awaiting_hand_over) / capacity};
}

}  // namespace prl
