// How many bytes a second the cores read and change, by how many they go through again and again, so by the cache that
// holds them.
//
//   limit/memory/read/bytes:B/threads:1|N      every byte read once, one after the other
//   limit/memory/change/bytes:B/threads:1|N    every byte read and written in its place; a copy moves more
//   limit/memory/lines/bytes:B/threads:1|N     cache lines read in random order, many under way at a time
//   limit/memory/crossing/bytes:B              bytes copied that a neighbouring core has just written
//
// B is of each thread; N is the number of usable cores, or what 2 GiB have room for.
#include <algorithm>
#include <atomic>
#include <cstring>
#include <string>
#include <thread>

#include "benchmarks/limits/neighbours.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/lanes.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "parallel/transport/waiting.hpp"

namespace prl {
namespace {

constexpr std::size_t kSmallest = std::size_t{1} << 13;
constexpr std::size_t kLargest = std::size_t{1} << 28;
constexpr std::size_t kMostTogether = std::size_t{1} << 31;  // of all threads
constexpr std::size_t kWordsOfLine = kCacheLineBytes / sizeof(std::uint32_t);

AlignedBuffer<float> written_buffer(std::size_t bytes) {
  AlignedBuffer<float> buffer(bytes / sizeof(float));
  std::fill(buffer.span().begin(), buffer.span().end(), 1.0F);
  return buffer;
}

void count_bytes(benchmark::State& state, std::size_t bytes) {
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * static_cast<double>(bytes));
}

void read(benchmark::State& state, std::size_t bytes) {
  constexpr int kSums = 8;
  const AlignedBuffer<float> buffer = written_buffer(bytes);
  const Lanes one = Lanes::broadcast(1.0F);
  for (auto _ : state) {
    Lanes sums[kSums];
#pragma GCC unroll 8
    for (Lanes& sum : sums) sum = Lanes::broadcast(0.0F);
    for (const float* at = buffer.data(); at != buffer.data() + buffer.size(); at += kSums * kLaneCount) {
#pragma GCC unroll 8
      for (int i = 0; i < kSums; ++i) sums[i] = multiply_add(Lanes::load(at + i * kLaneCount), one, sums[i]);
    }
#pragma GCC unroll 8
    for (int i = 1; i < kSums; ++i) sums[0] = multiply_add(sums[i], one, sums[0]);
    Lanes sum = sums[0];  // what DoNotOptimize sees lies in memory, and all its neighbours with it
    benchmark::DoNotOptimize(sum);
  }
  count_bytes(state, bytes);
}

void change(benchmark::State& state, std::size_t bytes) {
  constexpr int kUnrolled = 4;
  AlignedBuffer<float> buffer = written_buffer(bytes);
  const Lanes half = Lanes::broadcast(0.5F);
  for (auto _ : state) {
    for (float* at = buffer.data(); at != buffer.data() + buffer.size(); at += kUnrolled * kLaneCount) {
#pragma GCC unroll 4
      for (int i = 0; i < kUnrolled; ++i) {
        multiply_add(Lanes::load(at + i * kLaneCount), half, half).store(at + i * kLaneCount);
      }
    }
    benchmark::ClobberMemory();
  }
  count_bytes(state, bytes);
}

void read_lines(benchmark::State& state, std::size_t bytes) {
  constexpr std::uint32_t kLinesOfIteration = 1024;
  AlignedBuffer<std::uint32_t> buffer(bytes / sizeof(std::uint32_t));
  std::fill(buffer.span().begin(), buffer.span().end(), 1U);
  const auto mask = static_cast<std::uint32_t>(bytes / kCacheLineBytes - 1);
  std::uint32_t next = 0;
  std::uint32_t sum = 0;
  for (auto _ : state) {
    for (std::uint32_t i = 0; i < kLinesOfIteration; ++i, ++next) {
      // An odd factor visits every line before any comes again, in jumps too wide for a prefetcher.
      const std::uint32_t line = next * 2654435761U & mask;
      sum += buffer[line * kWordsOfLine];
    }
    benchmark::DoNotOptimize(sum);
  }
  set_rate(state, "lines/s", static_cast<double>(state.iterations()) * kLinesOfIteration);
}

// The other thread writes whenever `turn` is odd; only the copy is timed.
void copy_crossing(benchmark::State& state, std::size_t bytes) {
  AlignedBuffer<float> written = written_buffer(bytes);
  AlignedBuffer<float> own = written_buffer(bytes);
  std::atomic<std::int64_t> turn{0};
  const auto wait_for = [&turn](std::int64_t value) {
    while (!spin_until([&] { return turn.load(std::memory_order_acquire) == value; }, 1.0)) {
    }
  };
  const benchmark::IterationCount iterations = state.max_iterations;
  const NeighbouringCores share(0);
  const std::jthread writer([&] {
    const NeighbouringCores other_share(1);
    for (benchmark::IterationCount i = 0; i < iterations; ++i) {
      wait_for(2 * i + 1);
      std::fill(written.span().begin(), written.span().end(), static_cast<float>(i));
      turn.store(2 * i + 2, std::memory_order_release);
    }
  });
  for (std::int64_t i = 0; state.KeepRunning(); ++i) {
    turn.store(2 * i + 1, std::memory_order_release);
    wait_for(2 * i + 2);
    const double start_seconds = monotonic_seconds();
    std::memcpy(own.data(), written.data(), bytes);
    benchmark::ClobberMemory();
    state.SetIterationTime(monotonic_seconds() - start_seconds);
  }
  count_bytes(state, bytes);
}

void register_threads(const std::string& name, void (*function)(benchmark::State&, std::size_t), std::size_t bytes) {
  const int most_threads = static_cast<int>(kMostTogether / bytes);
  benchmark::RegisterBenchmark((name + "/bytes:" + std::to_string(bytes)).c_str(), function, bytes)
      ->ThreadRange(1, std::min(usable_cores(), most_threads))
      ->UseRealTime();
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (std::size_t bytes = prl::kSmallest; bytes <= prl::kLargest; bytes *= 8) {
    prl::register_threads("limit/memory/read", prl::read, bytes);
    prl::register_threads("limit/memory/change", prl::change, bytes);
    prl::register_threads("limit/memory/lines", prl::read_lines, bytes);
  }
  for (std::size_t bytes = std::size_t{1} << 12; bytes <= std::size_t{1} << 22; bytes *= 32) {
    benchmark::RegisterBenchmark(("limit/memory/crossing/bytes:" + std::to_string(bytes)).c_str(), prl::copy_crossing,
                                 bytes)
        ->UseManualTime();
  }
  return prl::run_benchmarks(argc, argv);
}
