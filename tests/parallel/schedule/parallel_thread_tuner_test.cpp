// The rule of --workers auto, on scripted round times.
#include <algorithm>
#include <cmath>
#include <functional>
#include <random>
#include <vector>

#include "parallel/schedule/thread_tuner.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

using RoundTime = std::function<double(ThreadCounts)>;

std::vector<int> powers_of_two(int most) {
  std::vector<int> counts;
  for (int count = 1; count <= most; count *= 2) counts.push_back(count);
  return counts;
}

// Each phase divides its work, and pays for each further thread.
RoundTime round_time(double collecting, double learning, double per_thread) {
  return [=](ThreadCounts threads) {
    const double overhead = per_thread * (threads.collecting + threads.learning - 2);
    return collecting / threads.collecting + learning / threads.learning + overhead;
  };
}

// The tuner's speed over that of the best fixed numbers up to `cores`. The tuner sees times with noise.
double share_of_best(ThreadTuner& tuner, const RoundTime& time_of, int cores, double seconds) {
  double best = time_of({1, 1});
  for (const int collecting : powers_of_two(cores)) {
    for (const int learning : powers_of_two(cores)) best = std::min(best, time_of({collecting, learning}));
  }
  std::mt19937 generator(static_cast<unsigned>(cores));
  std::uniform_real_distribution<double> noise(0.95, 1.05);
  double elapsed = 0.0;
  int rounds = 0;
  int most_cores = 0;
  for (; elapsed < seconds; ++rounds) {
    most_cores = std::max(most_cores, tuner.threads().cores());
    const double round = time_of(tuner.threads());
    tuner.add_round(round * noise(generator), 512);
    elapsed += round;
  }
  CHECK(most_cores <= cores);
  return rounds * best / elapsed;
}

// Each count is about two thirds of the next.
std::vector<int> ladder(int most) {
  std::vector<int> counts = {1, 2, 3, 4, 6, 8, 11, 16, 22, 32, 45, 64};
  std::erase_if(counts, [most](int count) { return count > most; });
  return counts;
}

// The numbers of threads among which 64 environments are worth dividing.
std::vector<int> rollout_counts(int most) {
  std::vector<int> counts = {1, 2, 3, 5, 7, 10, 16, 22, 32, 64};
  std::erase_if(counts, [most](int count) { return count > most; });
  return counts;
}

// Rounds of 64 environments, whose times are in seconds of one thread.
struct Training {
  double collecting = 0.0;
  double learning = 0.0;
  double per_learner = 0.0;  // what each further thread adds to the learning

  double collect_seconds(int threads) const { return collecting * std::ceil(64.0 / threads) / 64; }
  double learn_seconds(int threads) const { return learning / threads + per_learner * (threads - 1); }
};

// The tuner's speed over that of the best fixed numbers up to `most`, where it sees each phase's time with noise.
double share_of_best(ThreadTuner& tuner, const Training& training, ThreadCounts most, int rounds, unsigned seed) {
  double best_learning = training.learning;
  for (const int threads : ladder(most.learning)) {
    best_learning = std::min(best_learning, training.learn_seconds(threads));
  }
  std::mt19937 generator(seed);
  std::uniform_real_distribution<double> noise(0.95, 1.05);
  double elapsed = 0.0;
  bool keeps_limit = true;
  for (int round = 0; round < rounds; ++round) {
    const ThreadCounts threads = tuner.threads();
    keeps_limit = keeps_limit && threads.collecting <= most.collecting && threads.learning <= most.learning;
    const double collecting = training.collect_seconds(threads.collecting);
    const double learning = training.learn_seconds(threads.learning);
    const double seen_learning = learning * noise(generator);
    tuner.add_round(collecting * noise(generator) + seen_learning, 512, seen_learning);
    elapsed += collecting + learning;
  }
  CHECK(keeps_limit);
  return rounds * (training.collect_seconds(most.collecting) + best_learning) / elapsed;
}

double worst_share_of_best(const Training& training, int cores, int rounds, int skipped_rounds = 0) {
  double worst = 1.0;
  for (unsigned seed = 0; seed < 20; ++seed) {
    ThreadTuner tuner(rollout_counts(cores), ladder(cores));
    if (skipped_rounds > 0) share_of_best(tuner, training, {cores, cores}, skipped_rounds, seed + 20);
    worst = std::min(worst, share_of_best(tuner, training, {cores, cores}, rounds, seed));
  }
  return worst;
}

// Each core of a shared machine takes 1.65 times as long for a fifth of the time, in spells of about 0.4 s.
class SlowSpells {
 public:
  SlowSpells(int cores, unsigned seed) : generator_(seed), spells_(static_cast<std::size_t>(cores)) {}

  // The factor on the time of a phase that begins `now`. A phase waits for the slowest of its threads.
  double slowdown(int threads, double now) {
    for (Spell& spell : spells_) {
      if (spell.end <= now) spell = {.is_slow = draw() < 0.2, .end = now - 0.32 * std::log(draw())};
    }
    return std::ranges::any_of(spells_.begin(), spells_.begin() + threads, &Spell::is_slow) ? 1.65 : 1.0;
  }

 private:
  struct Spell {
    bool is_slow = false;
    double end = 0.0;
  };

  double draw() { return (static_cast<double>(generator_()) + 0.5) / 0x1p32; }

  std::mt19937 generator_;
  std::vector<Spell> spells_;
};

// The tuner's speed over that of all cores in the same spells, for rounds like those of PPO on HalfCheetah.
// In the first `disturbed_rounds`, several threads take `disturbance` times as long as one.
double share_in_spells(int cores, int rounds, int disturbed_rounds, double disturbance, unsigned seed) {
  ThreadTuner tuner(ladder(cores), ladder(cores));
  SlowSpells spells(cores, seed);
  double elapsed = 0.0;
  double with_all_cores = 0.0;
  for (int round = 0; round < rounds; ++round) {
    const auto seconds_of = [&](double serial_seconds, int threads) {
      if (round < disturbed_rounds && threads > 1) return disturbance * serial_seconds;
      return serial_seconds * (0.1 + 0.9 / threads) * spells.slowdown(threads, elapsed);
    };
    const double collecting = seconds_of(0.1, tuner.threads().collecting);
    const double learning = seconds_of(0.05, tuner.threads().learning);
    with_all_cores += seconds_of(0.15, cores);
    tuner.add_round(collecting + learning, 512, learning);
    elapsed += collecting + learning;
  }
  return with_all_cores / elapsed;
}

// The share that nine runs in ten reach.
double usual_share_in_spells(int cores, int rounds, int disturbed_rounds, double disturbance = 1.0) {
  std::vector<double> shares(200);
  for (unsigned seed = 0; seed < shares.size(); ++seed) {
    shares[seed] = share_in_spells(cores, rounds, disturbed_rounds, disturbance, seed);
  }
  std::ranges::sort(shares);
  return shares[shares.size() / 10];
}

}  // namespace

TEST_CASE("slow spells of single cores cost the tuner little in a short run") {
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    CHECK(usual_share_in_spells(cores, 184, 0) > 0.93);
  }
}

TEST_CASE("a short run makes up for a disturbed start") {
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    CHECK(usual_share_in_spells(cores, 184, 3, 1.02) > 0.93);
    CHECK(usual_share_in_spells(cores, 184, 3, 1.5) > 0.93);
    CHECK(usual_share_in_spells(cores, 184, 3, 2.5) > 0.93);
  }
}

TEST_CASE("the tuner comes near the best fixed threads within ten seconds") {
  for (const int cores : {2, 8, 64}) {
    for (const RoundTime& time_of :
         {round_time(0.02, 0.02, 0.0), round_time(0.03, 1e-4, 2e-4), round_time(1e-4, 0.03, 2e-4),
          round_time(1e-4, 1e-4, 2e-4), round_time(0.002, 0.008, 1e-4)}) {
      CAPTURE(cores, time_of({1, 2}));
      ThreadTuner tuner(powers_of_two(cores), powers_of_two(cores));
      CHECK(share_of_best(tuner, time_of, cores, 10.0) > 0.9);
      CHECK(share_of_best(tuner, time_of, cores, 100.0) > 0.97);
    }
  }
}

TEST_CASE("the tuner leaves cores to other programs, and takes them back") {
  const RoundTime time_of = round_time(0.01, 0.01, 0.0);
  for (const int cores : {2, 8, 64}) {
    ThreadTuner tuner(powers_of_two(cores), powers_of_two(cores));
    share_of_best(tuner, time_of, cores, 100.0);
    const double half = cores / 2.0;
    tuner.add_contention({.seconds = 1, .running_seconds = half, .lost_seconds = half, .others_seconds = half}, cores);
    CHECK(share_of_best(tuner, time_of, cores / 2, 100.0) > 0.97);
    tuner.add_contention({.seconds = 1, .running_seconds = half}, cores);
    CHECK(share_of_best(tuner, time_of, cores, 10.0) > 0.93);
  }
}

TEST_CASE("the tuner keeps threads that do not wait for their cores, or mostly sleep") {
  ThreadTuner tuner({1, 2}, {1, 2});
  tuner.add_contention({.seconds = 1, .running_seconds = 1, .others_seconds = 1}, 2);
  CHECK(tuner.threads().cores() == 2);
  tuner.add_contention({.seconds = 1, .running_seconds = 0.05, .lost_seconds = 0.4, .others_seconds = 1.9}, 2);
  CHECK(tuner.threads().cores() == 2);
}

TEST_CASE("the tuner follows a training whose learning starts late") {
  ThreadTuner tuner(powers_of_two(8), powers_of_two(8));
  share_of_best(tuner, round_time(1e-4, 0.0, 1e-4), 8, 5.0);
  CHECK(share_of_best(tuner, round_time(1e-4, 0.02, 1e-4), 8, 100.0) > 0.9);
}

TEST_CASE("trials cost little in fifty long rounds") {
  for (const int cores : {2, 16, 64}) {
    for (const Training& training :
         {Training{2.0, 0.05}, Training{0.05, 2.0}, Training{2.0, 2.0}, Training{20.0, 0.5}, Training{1.0, 30.0}}) {
      CAPTURE(cores, training.collecting, training.learning, training.per_learner);
      CHECK(worst_share_of_best(training, cores, 50) > 0.93);
    }
  }
}

TEST_CASE("the tuner descends a long list of learner threads whose largest count is far from the best") {
  for (const int cores : {2, 16, 64}) {
    for (const int best : {2, 4, 8, 22}) {
      for (const double collecting : {0.2, 2.0, 20.0}) {
        CAPTURE(cores, best, collecting);
        const Training training{collecting, 2.0, 2.0 / (best * best)};
        // The first rounds have all threads. They take up to 20 times as long as the best ones, so only a long
        // run makes up for them. But ten rounds are enough to leave them behind.
        CHECK(worst_share_of_best(training, cores, 1000) > 0.93);
        CHECK(worst_share_of_best(training, cores, 100, 10) > 0.9);
      }
    }
  }
}

TEST_CASE("the tuner finds the serial run behind a plateau of many threads") {
  // As DQN on 16 cores: any division costs more than it gains, and the most threads lose least.
  const RoundTime time_of = [](ThreadCounts threads) {
    return threads.cores() == 1 ? 4e-3 : 5e-3 + 4e-3 / threads.cores();
  };
  ThreadTuner tuner(ladder(16), ladder(16));
  CHECK(share_of_best(tuner, time_of, 16, 3.0) > 0.9);
}

TEST_CASE("only rollout threads whose steps block may be more than the cores") {
  const Training training{4.0, 0.05};
  ThreadTuner tuner(rollout_counts(64), ladder(16), 2);
  CHECK(share_of_best(tuner, training, {2, 2}, 50, 1) > 0.93);
  // Hardware threads are no further cores.
  tuner.add_contention({.seconds = 1, .running_seconds = 2}, 4);
  CHECK(share_of_best(tuner, training, {2, 2}, 50, 1) > 0.93);
  tuner.set_steps_block(true);
  share_of_best(tuner, training, {64, 2}, 2, 1);
  CHECK(share_of_best(tuner, training, {64, 2}, 50, 1) > 0.93);
  // Other programs take a core from the learner, and none from threads that sleep.
  tuner.add_contention({.seconds = 1, .running_seconds = 1, .lost_seconds = 1, .others_seconds = 1}, 2);
  CHECK(share_of_best(tuner, training, {64, 1}, 50, 1) > 0.93);
  tuner.set_steps_block(false);
  CHECK(tuner.threads() == ThreadCounts{1, 1});
}

TEST_CASE("a run whose steps are known to block starts with the most rollout threads") {
  ThreadTuner tuner(rollout_counts(64), ladder(16), 2);
  tuner.set_steps_block(true);
  CHECK(tuner.threads() == ThreadCounts{64, 2});
  CHECK(share_of_best(tuner, Training{4.0, 0.05}, {64, 2}, 50, 1) > 0.93);
}

namespace {

// A round's work on one thread. Each further thread of a phase adds `per_thread` to that phase.
struct Work {
  double collecting = 0.0;
  double learning = 0.0;
  double per_thread = 0.0;
  long steps = 512;

  double seconds_of(double serial, int threads) const { return serial / threads + per_thread * (threads - 1); }
  double seconds(ThreadCounts threads) const {
    return seconds_of(collecting, threads.collecting) + seconds_of(learning, threads.learning);
  }
};

struct Outcome {
  double share_of_best = 0.0;         // the speed over that of the best numbers for each round
  double share_of_one_learner = 0.0;  // of the rounds
};

// Runs rounds whose work depends on their number. The tuner sees times with noise.
Outcome run_script(ThreadTuner& tuner, int cores, int rounds, const std::function<Work(int)>& work_of) {
  std::mt19937 generator(static_cast<unsigned>(rounds));
  std::uniform_real_distribution<double> noise(0.95, 1.05);
  const std::vector<int> counts = ladder(cores);
  double elapsed = 0.0;
  double with_best = 0.0;
  double with_one_learner = 0.0;
  for (int round = 0; round < rounds; ++round) {
    const Work work = work_of(round);
    for (const double serial : {work.collecting, work.learning}) {
      double best = serial;
      for (const int count : counts) best = std::min(best, work.seconds_of(serial, count));
      with_best += best;
    }
    const ThreadCounts threads = tuner.threads();
    const double collecting = work.seconds_of(work.collecting, threads.collecting);
    const double learning = work.seconds_of(work.learning, threads.learning);
    const double seen_learning = learning * noise(generator);
    tuner.add_round(collecting * noise(generator) + seen_learning, work.steps, seen_learning);
    elapsed += collecting + learning;
    with_one_learner += threads.learning == 1 ? 1.0 : 0.0;
  }
  return {with_best / elapsed, with_one_learner / rounds};
}

Outcome run_script(ThreadTuner& tuner, int cores, int rounds, const Work& work) {
  return run_script(tuner, cores, rounds, [&](int /*round*/) { return work; });
}

// The worst share of the best speed after a jump. The jump comes at many times, so it meets every part of a trial.
double worst_share_after_jump(const Work& before, const Work& after, int cores, int rounds_after) {
  const auto rounds_of_window = static_cast<int>(0.04 / before.seconds({1, 1})) + 1;
  double worst = 1.0;
  for (int rounds = 1; rounds < 40 * rounds_of_window; rounds += rounds_of_window / 8 + 1) {
    ThreadTuner tuner(ladder(cores), ladder(cores));
    run_script(tuner, cores, rounds, before);
    worst = std::min(worst, run_script(tuner, cores, rounds_after, after).share_of_best);
  }
  return worst;
}

}  // namespace

TEST_CASE("the tuner takes more threads soon after the work jumps, whenever that happens") {
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    // SAC begins to learn.
    CHECK(worst_share_after_jump({0.001, 0.0, 1e-4}, {0.001, 0.016, 1e-4}, cores, 2000) > 0.93);
    CHECK(worst_share_after_jump({0.001, 0.001, 0.001}, {0.02, 0.02, 0.001}, cores, 2000) > 0.93);
  }
}

TEST_CASE("a trial neither wins nor loses because the work changed when it began") {
  const auto share_after = [](const Work& before, ThreadCounts best_before, const Work& after) {
    ThreadTuner tuner({1, 2}, {1, 2});
    run_script(tuner, 2, 1000, before);
    while (tuner.threads() != best_before) run_script(tuner, 2, 1, before);
    while (tuner.threads() == best_before) run_script(tuner, 2, 1, before);
    return run_script(tuner, 2, 1000, after).share_of_best;
  };
  CHECK(share_after({0.2, 0.2, 1e-4}, {2, 2}, {0.01, 0.01, 1e-4}) > 0.93);
  CHECK(share_after({0.001, 0.001, 0.001}, {1, 1}, {0.02, 0.02, 0.001}) > 0.93);
}

TEST_CASE("fewer threads do not win because the work shrank during their trial") {
  for (const double share_left : {0.25, 0.35, 0.5}) {
    CAPTURE(share_left);
    CHECK(worst_share_after_jump({0.001, 0.04, 5e-5}, {0.001, 0.04 * share_left, 5e-5}, 2, 400) > 0.95);
  }
}

TEST_CASE("the tuner gives up threads soon after the work has become too small for them") {
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    CHECK(worst_share_after_jump({0.2, 0.2, 0.002}, {0.001, 0.001, 0.002}, cores, 10'000) > 0.85);
  }
}

TEST_CASE("the tuner follows episodes that grow or shrink gradually") {
  constexpr int kRounds = 3000;
  // The rounds' steps change by a factor of 100, and each step's work stays the same.
  const auto growing = [](int round) {
    const double size = std::pow(100.0, static_cast<double>(round) / kRounds);
    return Work{2e-4 * size, 2e-4 * size, 5e-4, std::lround(100 * size)};
  };
  const auto shrinking = [&](int round) { return growing(kRounds - round); };
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    const double least_share = cores == 2 ? 0.97 : 0.9;
    ThreadTuner first(ladder(cores), ladder(cores));
    CHECK(run_script(first, cores, kRounds, growing).share_of_best > least_share);
    ThreadTuner second(ladder(cores), ladder(cores));
    CHECK(run_script(second, cores, kRounds, shrinking).share_of_best > least_share);
  }
}

TEST_CASE("uneven rounds and stalls cause few trials") {
  for (const int cores : {2, 8}) {
    CAPTURE(cores);
    std::mt19937 generator(static_cast<unsigned>(cores));
    const auto uneven = [&](int /*round*/) {
      const auto steps = static_cast<long>(100 + generator() % 900);
      return Work{5e-4 * static_cast<double>(steps), 5e-4 * static_cast<double>(steps), 1e-4, steps};
    };
    ThreadTuner first(ladder(cores), ladder(cores));
    CHECK(run_script(first, cores, 1000, uneven).share_of_best > 0.96);
    const auto stalling = [&](int /*round*/) { return Work{generator() % 20 == 0 ? 2.0 : 0.4, 0.4, 1e-4}; };
    ThreadTuner second(ladder(cores), ladder(cores));
    CHECK(run_script(second, cores, 1000, stalling).share_of_best > 0.96);
  }
}

TEST_CASE("an update that is too short to gain is not divided, until it grows") {
  ThreadTuner tuner({1, 2}, {1, 2});
  // As in A2C, a second thread lengthens the update by less than a trial could show.
  CHECK(run_script(tuner, 2, 2000, Work{0.002, 7e-5, 4.5e-5}).share_of_one_learner > 0.95);
  CHECK(run_script(tuner, 2, 2000, Work{0.002, 0.002, 4.5e-5}).share_of_one_learner < 0.1);
}

TEST_CASE("an update that is short only because it is divided keeps its threads") {
  ThreadTuner tuner({1}, ladder(8));
  run_script(tuner, 8, 20'000, Work{1e-5, 6e-4, 1e-6});
  CHECK(run_script(tuner, 8, 100'000, Work{1e-5, 6e-4, 1e-6}).share_of_best > 0.9);
}

TEST_CASE("a long update in every few rounds does not count as a short one") {
  ThreadTuner tuner({1}, {1, 2});
  int divided_updates = 0;
  run_script(tuner, 2, 400, [&](int round) {
    const bool learns = round % 5 == 4;
    if (learns && tuner.threads().learning == 2) ++divided_updates;
    return Work{0.05, learns ? 0.1 : 0.0};
  });
  CHECK(divided_updates / 80.0 > 0.9);
}

TEST_CASE("the tuner is nearly as fast as the best numbers if only some rounds learn") {
  for (const int cores : {2, 8}) {
    for (const int period : {2, 3, 10}) {
      for (const double collecting : {0.05, 0.2}) {
        CAPTURE(cores, period, collecting);
        ThreadTuner tuner(ladder(cores), ladder(cores));
        // A round without an update still fills the replay buffer.
        const auto work = [&](int round) { return Work{collecting, round % period == period - 1 ? 0.4 : 5e-5}; };
        CHECK(run_script(tuner, cores, 300 * period, work).share_of_best > 0.93);
      }
    }
  }
}

TEST_CASE("a short update does not delay the threads of steps that block") {
  ThreadTuner tuner({1, 2, 8}, {1, 2}, 2);
  tuner.add_round(0.2, 64, 5e-5);
  tuner.set_steps_block(true);
  CHECK(tuner.threads() == ThreadCounts{8, 1});
}
