// LibTorch's learner on the kernels' memory (algorithms/tensor/), checked and timed: gpu_learning [host]. With `host` the
// processor takes the device's place. It also checks the learners of --device cuda (benchmarks/gpu/rows.hpp),
// and only those where the kernels cannot run.
//
// Prints a document like gpu_kernels'; seconds are of the wall's clock, from the launch that collects a round to the last
// step of the optimiser, since most of them are the host's, which launches a hundred small kernels an update. Exit status 1
// where a check fails, 3 where there is no device or LibTorch does not compute on it.
#include <chrono>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <vector>

#include "algorithms/tensor/tensor_learner.hpp"
#include "benchmarks/gpu/context.hpp"
#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"
#include "benchmarks/gpu/rows.hpp"
#include "benchmarks/gpu/solving_time.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"

namespace {

using prl::gpu::kSeed;
using prl::gpu::network_of;
using prl::gpu::Place;
using prl::gpu::Report;

// Rollouts and the learner on their memory.
class Loop {
 public:
  Loop(const Place& place, const prl::RuleSetting& rule, std::string_view environment, int environments, int steps)
      : layout_(network_of(prl::find_environment(environment)->info(), 64)),
        parameters_(prl::gpu::first_parameters(layout_)),
        rollouts_(place.rollouts({environment, kSeed, environments, steps, true}, layout_)) {
    const int time_limit = prl::find_environment(environment)->info().time_limit;
    const prl::LearnerPlan plan{{1, 0, 1}, environments, steps, kSeed, 1, prl::most_cuts(steps, time_limit)};
    learner_ = prl::make_tensor_learner(rule, layout_, plan, *rollouts_);
    learner_->start(parameters_);
  }

  // Returns its seconds, with the copy of the parameters that waits for the device.
  double round() {
    const auto begin = std::chrono::steady_clock::now();
    rollouts_->collect_resident();
    learner_->learn();
    learner_->copy_parameters(parameters_);
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  }

  const prl::NetworkLayout& layout() const { return layout_; }
  const std::vector<float>& parameters() const { return parameters_; }

 private:
  prl::NetworkLayout layout_;
  std::vector<float> parameters_;
  std::unique_ptr<prl::PolicyRolloutRun> rollouts_;
  std::unique_ptr<prl::TensorLearner> learner_;
};

prl::PpoSetting ppo_of(int minibatch, int epochs) {
  prl::PpoSetting ppo;
  ppo.minibatch = minibatch;
  ppo.epochs = epochs;
  return ppo;
}

// Two rounds end in the parameters of the same learner on the processor, but for the order of sums.
void check_rules(const Place& place, Report& report) {
  for (const char* environment : {"CartPole-v1", "Pendulum-v1"}) {
    for (const prl::RuleSetting& rule : {prl::RuleSetting(ppo_of(1000, 2)), prl::RuleSetting(prl::A2cSetting{}),
                                         prl::RuleSetting(prl::VtraceSetting{})}) {
      Loop expected(Place{true}, rule, environment, 300, 7), seen(place, rule, environment, 300, 7);
      for (int round = 0; round < 2; ++round) {
        expected.round();
        seen.round();
      }
      const double apart = prl::gpu::relative_distance(seen.parameters(), expected.parameters());
      report.check(std::string(prl::name_of(rule)) + "_in_place_64x64/" + environment, apart < 1e-4, apart);
    }
  }
}

// The sizes of gpu_kernels' rows of PPO, which does the same in kernels of its own.
void time_ppo(const Place& place, Report& report) {
  for (const char* environment : {"CartPole-v1", "Pendulum-v1"}) {
    for (const int count : place.host ? std::vector{256} : std::vector{1 << 12, 1 << 14, 1 << 16}) {
      const int steps = place.host ? 4 : 32;
      Loop loop(place, ppo_of(std::max(512, count * steps / 4), 2), environment, count, steps);
      report.time(std::string("ppo_in_place_64x64/") + environment + "/environments:" + std::to_string(count),
                  prl::gpu::median_of(place.host ? 1 : 5, [&] { return loop.round(); }), "steps/s",
                  static_cast<double>(count) * steps, "wall clock");
    }
  }
  if (place.host) return;
  for (const prl::gpu::SolvingCase& wanted : prl::gpu::kSolvingCases) {
    prl::PpoSetting ppo = ppo_of(wanted.minibatch, wanted.epochs);
    ppo.learning_rate = wanted.learning_rate;
    ppo.gamma = wanted.gamma;
    Loop loop(place, ppo, wanted.environment, wanted.environments, wanted.steps);
    prl::gpu::time_to_threshold(report, "ppo_in_place_to_threshold", wanted, loop.layout(),
                                {[&] { return loop.round(); }, [&] { return loop.parameters(); }});
  }
}

int check_without_kernels(const prl::CudaDriver& driver) {
  const prl::VisibleGpu& gpu = driver.gpus.at(0);
  const std::string context = prl::gpu::announce_context(prl::gpu::device_fields(gpu.name, driver.version, gpu.capability));
  Report report;
  prl::gpu::check_learners(Place{}, report);
  return report.print(context) ? 0 : 1;
}

int check_and_time(const Place& place) {
  Report report;
  check_rules(place, report);
  prl::gpu::check_learners(place, report);
  time_ppo(place, report);
  return report.print("{}") ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const Place place{argc == 2 && std::string(argv[1]) == "host"};
  if (argc > 1 && !place.host) {
    std::fprintf(stderr, "gpu_learning: '%s' is not a valid argument: give none, or host\n", argv[1]);
    return 2;
  }
  try {
    const prl::CudaDeviceAnswer answer = prl::find_cuda_device();
    const bool has_kernels = place.host || answer.device;
    if (!has_kernels && prl::ask_cuda_driver().gpus.empty()) {
      std::fprintf(stderr, "not run: %s\n", answer.reason.c_str());
      return 3;
    }
    if (!place.host && !prl::torch_has_gpu()) {
      std::fprintf(stderr, "not run: LibTorch computes on processors only, or sees no GPU\n");
      return 3;
    }
    return has_kernels ? check_and_time(place) : check_without_kernels(prl::ask_cuda_driver());
  } catch (const std::exception& error) {
    std::fprintf(stderr, "gpu_learning: %s\n", error.what());
    return 2;
  }
}
