// The split of idle time into losses, on scripted times whose answers theory gives.
#include <initializer_list>
#include <utility>
#include <vector>

#include "runner/loop/loss_split.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

using enum TimePart;
using enum ThreadRole;

ThreadTimes thread_with(std::initializer_list<ThreadRole> roles,
                        std::initializer_list<std::pair<TimePart, double>> parts) {
  ThreadTimes thread;
  for (const ThreadRole role : roles) thread.roles |= static_cast<std::uint8_t>(role);
  for (const auto& [part, seconds] : parts) thread.seconds[part] = seconds;
  return thread;
}

CollectSeconds rounds_of(const std::vector<std::vector<double>>& rounds) {
  CollectSeconds collect;
  for (const std::vector<double>& round : rounds) collect.add_round(round);
  return collect;
}

void check_shares(const TimeShares& shares, const TimeShares& expected, double margin = 1e-12) {
  CHECK(shares.work == Approx(expected.work).margin(margin));
  CHECK(shares.transfer == Approx(expected.transfer).margin(margin));
  CHECK(shares.serial == Approx(expected.serial).margin(margin));
  CHECK(shares.uneven == Approx(expected.uneven).margin(margin));
  CHECK(shares.synchronisation == Approx(expected.synchronisation).margin(margin));
}

constexpr WorkDivision kTwoInTurn{.ideal_speedup = 2, .actors = 2};

}  // namespace

TEST_CASE("one learner beside four rollout workers loses what Amdahl's law says") {
  std::vector threads(4, thread_with({kActor}, {{kEnvironments, 2}}));
  threads[0] = thread_with({kActor, kLearner}, {{kEnvironments, 2}, {kGradients, 6}, {kOptimiser, 1}, {kOther, 1}});
  const double speedup = 1.0 / (0.5 + 0.5 / 4);
  check_shares(split_losses(threads, {.ideal_speedup = 4, .actors = 4}, rounds_of({{2, 2, 2, 2}}), 10),
               {.work = speedup / 4, .serial = 1 - speedup / 4});
}

TEST_CASE("learner threads have nothing to do while one worker collects") {
  const std::vector threads = {thread_with({kActor, kLearner}, {{kEnvironments, 4}, {kGradients, 6}}),
                               thread_with({kLearner}, {{kGradients, 4}})};
  check_shares(split_losses(threads, {.ideal_speedup = 2, .actors = 1}, rounds_of({{4}}), 10),
               {.work = 0.7, .serial = 0.2, .uneven = 0.1});
}

TEST_CASE("workers that are slow in turn are uneven although their totals are equal") {
  const std::vector threads(2, thread_with({kActor, kLearner}, {{kEnvironments, 2}, {kResets, 3}, {kGradients, 2}}));
  check_shares(split_losses(threads, kTwoInTurn, rounds_of({{4, 1}, {1, 4}}), 10), {.work = 0.7, .uneven = 0.3});
}

TEST_CASE("a worker's threads wait for the slowest thread of all") {
  std::vector threads(4, thread_with({kActor}, {{kEnvironments, 5}}));
  threads[3].seconds[kEnvironments] = 10;
  const WorkDivision division{.ideal_speedup = 4, .actors = 4, .threads_per_worker = 2};
  check_shares(split_losses(threads, division, rounds_of({{5, 10}}), 10), {.work = 0.625, .uneven = 0.375});
}

TEST_CASE("the hand-over to a module, and waiting for it, is a part of transfer") {
  const std::vector threads = {thread_with({kActor, kLearner}, {{kEnvironments, 6}, {kTransfer, 1}, {kHandOver, 3}}),
                               thread_with({kActor}, {{kEnvironments, 6}, {kTransfer, 1}})};
  const TimeShares shares = split_losses(threads, kTwoInTurn, rounds_of({{6, 6}}), 10);
  check_shares(shares, {.work = 0.6, .transfer = 0.4});
  CHECK(shares.hand_over == Approx(0.3));
}

TEST_CASE("waiting that no work explains is synchronisation on one host, and transfer between hosts") {
  const std::vector threads(2, thread_with({kActor, kLearner}, {{kEnvironments, 1}, {kGradients, 4}, {kTransfer, 1}}));
  WorkDivision division = kTwoInTurn;
  check_shares(split_losses(threads, division, rounds_of({{1, 1}}), 10),
               {.work = 0.5, .transfer = 0.1, .synchronisation = 0.4});
  division.across_hosts = true;
  check_shares(split_losses(threads, division, rounds_of({{1, 1}}), 10), {.work = 0.5, .transfer = 0.5});
}

TEST_CASE("waiting for another thread's transfer is transfer") {
  const std::vector threads = {thread_with({kActor, kLearner}, {{kEnvironments, 6}, {kTransfer, 3}}),
                               thread_with({kActor}, {{kEnvironments, 6}})};
  check_shares(split_losses(threads, kTwoInTurn, rounds_of({{6, 6}}), 10),
               {.work = 0.6, .transfer = 0.3, .synchronisation = 0.1});
}

TEST_CASE("central inference is serial, and each of its steps waits for the slowest worker") {
  std::vector threads = {thread_with({kActor, kLearner}, {{kEnvironments, 6}, {kInference, 2.5}}),
                         thread_with({kActor}, {{kEnvironments, 6}})};
  // Steps of 1 or 3 ms with equal odds: the slower of two takes 2.5 ms on average.
  for (ThreadTimes& thread : threads) {
    thread.counts.steps = 3000;
    thread.counts.times.add(1e-3, 1500);
    thread.counts.times.add(3e-3, 1500);
  }
  WorkDivision division = kTwoInTurn;
  division.central_inference = true;
  check_shares(split_losses(threads, division, rounds_of({{8.5, 6}}), 10),
               {.work = 0.725, .serial = 0.125, .uneven = 0.15}, 0.005);
}

TEST_CASE("actors that wait for an asynchronous learner are uneven, and a progress thread does not count") {
  const std::vector threads = {thread_with({kLearner}, {{kGradients, 9}}), thread_with({kProgress}, {{kTransfer, 5}}),
                               thread_with({kActor}, {{kEnvironments, 3}}),
                               thread_with({kActor}, {{kEnvironments, 3}})};
  const WorkDivision division{.ideal_speedup = 3, .actors = 2, .side_by_side = true, .actors_in_step = false};
  check_shares(split_losses(threads, division, rounds_of({{6, 0}, {0, 6}}), 10),
               {.work = 0.5, .uneven = 0.4, .synchronisation = 0.1});
}

TEST_CASE("a pipelined learner waits for the slowest actor of each round") {
  const std::vector threads = {thread_with({kLearner}, {{kGradients, 3}}), thread_with({kActor}, {{kEnvironments, 6}}),
                               thread_with({kActor}, {{kEnvironments, 6}})};
  const WorkDivision division{.ideal_speedup = 3, .actors = 2, .side_by_side = true};
  check_shares(split_losses(threads, division, rounds_of({{5, 1}, {1, 5}}), 10), {.work = 0.5, .uneven = 0.5});
}

TEST_CASE("the losses never exceed the idle time") {
  const std::vector threads = {thread_with({kActor, kLearner}, {{kEnvironments, 6}, {kGradients, 4}}),
                               thread_with({kActor, kLearner}, {{kEnvironments, 2}, {kGradients, 6}})};
  check_shares(split_losses(threads, kTwoInTurn, rounds_of({{6, 2}}), 10), {.work = 0.9, .uneven = 0.1});
}

TEST_CASE("the time between rounds leaves the leader's bookkeeping and the others' waiting") {
  ThreadTimes leader = thread_with({kLeader}, {{kGradients, 7}, {kWaiting, 2}, {kOther, 3}, {kEvaluation, 20}});
  fit_to_window(leader, 10);
  CHECK(leader.seconds.values == thread_with({}, {{kGradients, 7}, {kWaiting, 2}, {kOther, 1}}).seconds.values);

  ThreadTimes actor = thread_with({kActor}, {{kEnvironments, 4}, {kWaiting, 27}, {kUntimed, 1}});
  fit_to_window(actor, 10);
  CHECK(actor.seconds.values == thread_with({}, {{kEnvironments, 4}, {kWaiting, 6}}).seconds.values);

  ThreadTimes busy = thread_with({kActor}, {{kEnvironments, 15}, {kInference, 5}, {kWaiting, 1}});
  fit_to_window(busy, 10);
  CHECK(busy.seconds.values == thread_with({}, {{kEnvironments, 7.5}, {kInference, 2.5}}).seconds.values);
}
