// Checks the GPU kernels against the processor and times them: gpu_kernels [host]. With `host` the processor takes the
// device's place, at sizes for it: what of this program can be tried without a GPU.
//
// Prints JSON in the form of Google Benchmark's documents ("context", "benchmarks"), times by the device's own events
// (copies by the host's clock), the median of the launches that follow a first one. Exit status 1 where a check fails,
// 3 where there is no device. The context and each row also go to the standard error, a line each, as soon as they
// are known.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <functional>
#include <string>
#include <vector>

#include "benchmarks/gpu/context.hpp"
#include "benchmarks/gpu/kernels/q_learning_run.hpp"
#include "benchmarks/gpu/kernels/random_step_run.hpp"
#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"
#include "benchmarks/gpu/rows.hpp"
#include "benchmarks/gpu/timed_rows.hpp"
#include "core/numerics/random.hpp"
#include "core/policies/network_layout.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/registry.hpp"
#include "envs/tabular/optimal_values.hpp"
#include "envs/tabular/random_mdp.hpp"

namespace {

using prl::gpu::kSeed;
using prl::gpu::largest_difference;
using prl::gpu::median_of;
using prl::gpu::network_of;
using prl::gpu::parameters_of;
using prl::gpu::Place;
using prl::gpu::Report;

// More take the processor longer than the rest of the program takes the device.
constexpr std::size_t kPairsSweptByTheProcessor = 1 << 14;

void check_random_steps(const Place& place, Report& report, const prl::EnvironmentInfo& info) {
  constexpr int kCount = 1000;
  const auto expected = prl::random_steps_on_host(info.name, kSeed, kCount);
  const auto seen = place.random_steps(info.name, kCount);
  for (const int steps : {3, 700}) {
    expected->take(steps);
    seen->take(steps);
  }
  const prl::RandomStepOutcome a = expected->outcome(), b = seen->outcome();
  report.check("random_steps/" + std::string(info.name), a == b, largest_difference(a.states, b.states));
}

void check_rollouts(const Place& place, Report& report, const prl::EnvironmentInfo& info) {
  const prl::NetworkLayout layout = network_of(info, 64);
  const std::vector<float> parameters = parameters_of(layout);
  const prl::PolicyRolloutSetting setting{info.name, kSeed, 300, 110};
  const auto expected = prl::policy_rollouts_on_host(setting, layout);
  const auto seen = place.rollouts(setting, layout);
  for (int segment = 0; segment < 2; ++segment) {
    expected->collect(parameters.data());
    seen->collect(parameters.data());
  }
  const prl::TimeMajorSegment &a = expected->segment(), &b = seen->segment();
  const std::size_t floats =
      prl::segment_floats({setting.steps, setting.environments, a.observation_size, a.action_size});
  const std::vector<float> all(a.observations, a.observations + floats),
      others(b.observations, b.observations + floats);
  const bool same_ends = std::equal(a.ends, a.ends + a.rows(), b.ends);
  report.check("rollout_64x64/" + std::string(info.name), all == others && same_ends, largest_difference(all, others));
}

void check_returns(const Place& place, Report& report) {
  const prl::EnvironmentInfo info = prl::find_environment("CartPole-v1")->info();
  const prl::NetworkLayout layout = network_of(info, 64);
  const std::vector<float> parameters = parameters_of(layout);
  const prl::PolicyRolloutSetting setting{info.name, kSeed, 300, 110};
  const auto expected = prl::policy_rollouts_on_host(setting, layout);
  const auto seen = place.rollouts(setting, layout);
  expected->collect(parameters.data());
  seen->collect(parameters.data());
  std::vector<float> log_ratios(expected->segment().rows());
  prl::Rng rng(kSeed, prl::RandomPurpose::kInitialisation, 1, 0);
  for (float& x : log_ratios) x = 0.3F * rng.normal();
  const auto compare = [&](const char* name, const prl::SegmentReturns& a, const prl::SegmentReturns& b) {
    report.check(name, a.advantages == b.advantages && a.targets == b.targets,
                 std::max(largest_difference(a.advantages, b.advantages), largest_difference(a.targets, b.targets)));
  };
  compare("generalised_advantage", expected->generalised_advantage(0.99F, 0.95F),
          seen->generalised_advantage(0.99F, 0.95F));
  compare("vtrace", expected->vtrace(log_ratios.data(), {}), seen->vtrace(log_ratios.data(), {}));
}

// Against Q*, and for sweeps against the processor's bits, on a table of so many states; every pair gets 3,000 updates.
void check_q_learning(const Place& place, Report& report, int states, int actions, int subsets) {
  const prl::TransitionTable table = prl::random_mdp({states, actions, 4, 3});
  const prl::FlatTable flat(table);
  const prl::QLearningSetting setting{{0.8F, subsets}, kSeed, 0.8F};
  const std::string of = "/states:" + std::to_string(states) + "/subsets:" + std::to_string(subsets);
  const std::vector<double> solution = prl::optimal_values(table, 0.8, subsets).q;
  const std::vector<float> solved(solution.begin(), solution.end());
  if (static_cast<std::size_t>(table.pairs()) <= kPairsSweptByTheProcessor) {
    const auto expected = prl::q_learning_on_host(flat, setting), swept = place.q_learning(flat, setting);
    expected->sweep(1000);
    swept->sweep(1000);
    report.check("q_learning_swept" + of, expected->values() == swept->values(),
                 largest_difference(expected->values(), swept->values()));
  }
  for (const prl::CellMeeting meeting : {prl::CellMeeting::kLaterWins, prl::CellMeeting::kAtomic}) {
    const auto drawn = place.q_learning(flat, setting);
    for (int batch = 0; batch < 1000; ++batch) drawn->draw(3 * static_cast<std::int64_t>(table.pairs()), meeting);
    const double apart = largest_difference(drawn->values(), solved);
    // The bound is that of tests/device/device_q_learning_test.cpp. Where updates are lost on purpose, the distance is a
    // finding and no check.
    const bool judged = meeting == prl::CellMeeting::kAtomic;
    report.check(std::string("q_learning_") + (judged ? "atomic" : "later_wins") + of, !judged || apart < 0.2, apart);
  }
}

void check_small_tables(const Place& place, Report& report) {
  for (const int subsets : {1, 4}) {
    check_q_learning(place, report, 16, 16, subsets);
    check_q_learning(place, report, 64, 16, subsets);
  }
}

void check_large_tables(const Place& place, Report& report) {
  if (place.host) return;
  for (const int states : {4096, 65536, 1000000}) check_q_learning(place, report, states, 4, 1);
}

// Every supported device has the shared memory that the kernels need. One that had less would still get its other rows.
void if_it_fits(const std::function<void()>& rows) {
  try {
    rows();
  } catch (const prl::SharedMemoryError& error) {
    std::fprintf(stderr, "left out: %s\n", error.what());
  }
}

// The rows come in the order of their worth, since a time limit may end the program.
void check_and_time(const Place& place, Report& report) {
  for (const prl::EnvironmentEntry* entry : prl::environments()) {
    check_random_steps(place, report, entry->info());
    if_it_fits([&] { check_rollouts(place, report, entry->info()); });
  }
  if_it_fits([&] { check_returns(place, report); });
  check_small_tables(place, report);
  prl::gpu::check_table_training(place, report);
  if_it_fits([&] { prl::gpu::check_wide_rollouts(place, report); });
  if_it_fits([&] { prl::gpu::check_training(place, report); });
  if_it_fits([&] { prl::gpu::check_refusals(place, report); });
  if_it_fits([&] { prl::gpu::compare_policy_places(place, report); });
  prl::gpu::check_transfers(place, report);
  prl::gpu::time_cpu_rollouts(place, report);
  for (const prl::gpu::TimedRow& row : prl::gpu::timed_rows(place)) {
    if_it_fits([&] {
      const prl::gpu::Launch launch = row.prepare();
      report.time(row.name, median_of(place.host ? 1 : 5, launch.seconds), row.rate, row.amount, launch.label);
    });
  }
  if_it_fits([&] { prl::gpu::time_training(place, report); });
  check_large_tables(place, report);
}

// What was measured before an error is kept.
int make_document(const Place& place, const std::string& context) {
  Report report;
  try {
    check_and_time(place, report);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "gpu_kernels: %s\n", error.what());
    report.check("runs_to_its_end", false, 0.0);
  }
  return report.print(context) ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const Place place{argc == 2 && std::string(argv[1]) == "host"};
  if (argc > 1 && !place.host) {
    std::fprintf(stderr, "gpu_kernels: '%s' is not a valid argument: give none, or host\n", argv[1]);
    return 2;
  }
  const prl::CudaDeviceAnswer answer = prl::find_cuda_device();
  if (!place.host && !answer.device) {
    std::fprintf(stderr, "not run: %s\n", answer.reason.c_str());
    return 3;
  }
  std::string fields = prl::gpu::kHostFields;
  if (!place.host) fields = prl::gpu::device_fields(answer.device->name, answer.device->driver, answer.device->capability);
  return make_document(place, prl::gpu::announce_context(fields));
}
