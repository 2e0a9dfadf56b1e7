// How many floating-point operations a second the cores do, in single precision, from registers alone. A multiply-add
// counts as two.
//
//   limit/multiply_add/threads:1|N     N is the number of usable cores
#include "benchmarks/micro/support/harness.hpp"
#include "core/numerics/lanes.hpp"
#include "parallel/transport/usable_cores.hpp"

namespace prl {
namespace {

// Two units that take 5 cycles a result need 10 independent chains. With the two operands 14 registers: AVX2 has 16.
constexpr int kChains = 12;
constexpr int kLinks = 1024;

void multiply_add_chains(benchmark::State& state) {
  const Lanes factor = Lanes::broadcast(0.5F);
  const Lanes addend = Lanes::broadcast(1.0F);
  Lanes chains[kChains];
  for (int chain = 0; chain < kChains; ++chain) chains[chain] = Lanes::broadcast(static_cast<float>(chain));
  for (auto _ : state) {
    for (int link = 0; link < kLinks; ++link) {
#pragma GCC unroll 12
      for (int chain = 0; chain < kChains; ++chain) chains[chain] = multiply_add(chains[chain], factor, addend);
    }
    benchmark::DoNotOptimize(chains);
  }
  set_rate(state, "flops/s", static_cast<double>(state.iterations()) * 2.0 * kLinks * kChains * kLaneCount);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  benchmark::RegisterBenchmark("limit/multiply_add", prl::multiply_add_chains)
      ->ThreadRange(1, prl::usable_cores())
      ->UseRealTime();
  return prl::run_benchmarks(argc, argv);
}
