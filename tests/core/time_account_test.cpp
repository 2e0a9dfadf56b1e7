// The history of a thread's time and the histogram of step times, on scripted times.
#include <array>

#include "core/accounting/part_history.hpp"
#include "core/accounting/step_times.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

TEST_CASE("a short history gives the exact parts of any span") {
  PartHistory history(10.0);
  history.spend(TimePart::kWaiting, 11.0);
  history.spend(TimePart::kGradients, 13.0);
  history.spend(TimePart::kOptimiser, 14.0);

  const PartSeconds seconds = history.between(12.5, 16.0, TimePart::kTransfer);
  CHECK(seconds[TimePart::kWaiting] == 0.0);
  CHECK(seconds[TimePart::kGradients] == Approx(0.5));
  CHECK(seconds[TimePart::kOptimiser] == Approx(1.0));
  CHECK(seconds[TimePart::kTransfer] == Approx(2.0));
}

TEST_CASE("a long history leaves out the start-up, the warm-up and the last evaluation") {
  PartHistory history(0.0);
  const auto spend = [&history](TimePart part, double seconds) { history.spend(part, history.since() + seconds); };
  constexpr int kRounds = 100'000;
  spend(TimePart::kWaiting, 1000.0);
  for (int round = 0; round < kRounds; ++round) spend(TimePart::kRollout, 1e-4);
  const double begin = history.since();
  for (int round = 0; round < kRounds; ++round) {
    spend(TimePart::kRollout, 1e-4);
    spend(TimePart::kGradients, 3e-4);
  }
  const double end = history.since();
  spend(TimePart::kEvaluation, 1000.0);
  for (int round = 0; round < 2000; ++round) spend(TimePart::kOther, 1e-3);

  const PartSeconds seconds = history.between(begin, end, TimePart::kUntimed);
  CHECK(seconds[TimePart::kRollout] == Approx(10.0).margin(0.1));
  CHECK(seconds[TimePart::kGradients] == Approx(30.0).margin(0.1));
  CHECK(seconds[TimePart::kWaiting] == 0.0);
  CHECK(seconds[TimePart::kEvaluation] == Approx(0.0).margin(1e-6));
}

TEST_CASE("step times have the quantiles of their weighted samples") {
  StepTimes times;
  times.add(1e-6, 980);
  StepTimes slow;
  slow.add(1e-3, 19);
  slow.add(0.5);
  times.add(slow);

  CHECK(times.mean() == Approx((980e-6 + 19e-3 + 0.5) / 1000));
  CHECK(times.quantile(0.5) == Approx(1e-6).epsilon(0.032));
  CHECK(times.quantile(0.99) == Approx(1e-3).epsilon(0.032));
  CHECK(times.max() == 0.5);
}

TEST_CASE("step times beyond the histogram's range fall into its outer bins") {
  StepTimes times;
  times.add(0.0);
  times.add(1e9);
  CHECK(times.quantile(0.5) < 1e-8);
  CHECK(times.quantile(1.0) > 3600.0);
}

TEST_CASE("the expected maximum of n uniform step times is n / (n + 1) of the longest") {
  StepTimes uniform;
  for (int i = 0; i < 1000; ++i) uniform.add((i + 0.5) * 1e-6);
  const std::array workers = {uniform, uniform, uniform, StepTimes()};
  CHECK(StepTimes::expected_maximum(workers) == Approx(0.75e-3).epsilon(0.01));
}
