
#include <sched.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/gpu/rows.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl::gpu {
namespace {

// This many environments for each thread fill the SIMD tiles and still stay in the caches.
constexpr int kEnvironments = 256;

// A launch collects several segments of the narrow network, so that starting the threads is a small part of its time.
int segments_of(const NetworkLayout& layout) { return layout.spec.hidden.front() == kRolloutWidth ? 8 : 1; }

// Returns the job of one thread, which collects its segments with environments and memory of its own.
std::function<void()> collector_of(const EnvironmentEntry& environment, const NetworkLayout& layout,
                                   const std::vector<float>& parameters, int steps, int thread) {
  const SegmentLayout rollout{steps, layout.spec.observation_size, layout.spec.action_size()};
  const int first = thread * kEnvironments;
  const auto blocks = std::make_shared<AlignedBuffer<std::byte>>(rollout.block_bytes() * kEnvironments);
  const std::shared_ptr actor =
      environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}})(first, kEnvironments);
  return [rollout, first, blocks, actor, &parameters, segments = segments_of(layout)] {
    const std::atomic<bool> never_stop{false};
    for (int segment = 0; segment < segments; ++segment) {
      actor->collect(parameters.data(), SegmentView(rollout, blocks->data(), first, kEnvironments), never_stop);
    }
  };
}

// The calling thread does the first job.
double seconds_side_by_side(const std::vector<std::function<void()>>& jobs) {
  std::vector<std::future<void>> others;
  others.reserve(jobs.size());
  const auto begin = std::chrono::steady_clock::now();
  for (std::size_t job = 1; job < jobs.size(); ++job) {
    others.push_back(std::async(std::launch::async, std::cref(jobs[job])));
  }
  jobs.front()();
  for (std::future<void>& other : others) other.get();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

void time_rollout(const std::string& prefix, const char* name, int width, int steps, int threads, Report& report) {
  const EnvironmentEntry& environment = *find_environment(name);
  const NetworkLayout layout = network_of(environment.info(), width);
  const std::vector<float> parameters = parameters_of(layout);
  std::vector<std::function<void()>> collectors;
  collectors.reserve(static_cast<std::size_t>(threads));
  for (int thread = 0; thread < threads; ++thread) {
    collectors.push_back(collector_of(environment, layout, parameters, steps, thread));
  }
  const double seconds = median_of(5, [&] { return seconds_side_by_side(collectors); }) / segments_of(layout);
  const int environments = threads * kEnvironments;
  std::string row = prefix + (width == kRolloutWidth ? "/rollout_64x64/" : "/rollout_256x256/");
  row.append(name).append("/environments:").append(std::to_string(environments));
  report.time(row, seconds, "steps/s", static_cast<double>(environments) * steps);
}

}  // namespace

int usable_cpus() {
  cpu_set_t cpus;
  if (sched_getaffinity(0, sizeof cpus, &cpus) == 0) return CPU_COUNT(&cpus);
  return std::max(1, static_cast<int>(std::thread::hardware_concurrency()));
}

void time_cpu_rollouts(const Place& place, Report& report) {
  const int steps = place.host ? 1 : 128;
  for (const char* name : {"CartPole-v1", "Pendulum-v1"}) {
    for (const int width : {kRolloutWidth, kWideWidth}) {
      time_rollout("cpu", name, width, steps, 1, report);
      time_rollout("cpu_all_cores", name, width, steps, usable_cpus(), report);
    }
  }
}

}  // namespace prl::gpu
