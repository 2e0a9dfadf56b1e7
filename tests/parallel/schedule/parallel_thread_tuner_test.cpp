// The rule of --workers auto, on scripted round times.
#include <algorithm>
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

}  // namespace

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
