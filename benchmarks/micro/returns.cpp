// What turns a trajectory's rewards and values into targets, by its length: a trajectory of one environment that ends an
// episode every 100 steps.
//
//   returns/RULE/T     RULE is gae, vtrace or discounted (rewards to go); T the steps of the trajectory
#include <string>

#include "benchmarks/loops/made_up_trajectory.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"

namespace prl {
namespace {

// Bytes of a step: what a rule's equation reads and what it gives.
struct StepBytes {
  std::size_t read;
  std::size_t written;
};

// Calls `compute` on a trajectory of each length.
void register_rule(const std::string& rule, const StepBytes& bytes, void (MadeUpTrajectory::*compute)()) {
  for (const int steps : {16, 128, 1024, 8192}) {
    benchmark::RegisterBenchmark(
        ("returns/" + rule + "/" + std::to_string(steps)).c_str(), [=](benchmark::State& state) {
          MadeUpTrajectory trajectory(static_cast<std::size_t>(steps));
          for (auto _ : state) {
            (trajectory.*compute)();
            benchmark::ClobberMemory();
          }
          set_rate(state, "steps/s", static_cast<double>(state.iterations()) * steps);
          const auto read = static_cast<double>(bytes.read) * steps;
          const auto written = static_cast<double>(bytes.written) * steps;
          require(state, {.read_bytes = read, .written_bytes = written, .span_bytes = read + written});
        });
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  constexpr std::size_t kFloat = sizeof(float);
  // Rewards, values and ends; bootstrap values lie where episodes are cut, which is rare.
  prl::register_rule("gae", {2 * kFloat + 1, 2 * kFloat}, &prl::MadeUpTrajectory::compute_gae);
  prl::register_rule("vtrace", {3 * kFloat + 1, 2 * kFloat}, &prl::MadeUpTrajectory::compute_vtrace);
  prl::register_rule("discounted", {kFloat + 1, kFloat}, &prl::MadeUpTrajectory::compute_discounted);
  return prl::run_benchmarks(argc, argv);
}
