
#include <algorithm>
#include <string>
#include <vector>

#include "benchmarks/gpu/rows.hpp"
#include "benchmarks/gpu/solving_time.hpp"
#include "device/learning/ppo_training_run.hpp"
#include "envs/registry.hpp"

namespace prl::gpu {

std::unique_ptr<PpoTrainingRun> training(const Place& place, const PpoTrainingSetting& setting,
                                         const NetworkLayout& layout, const std::vector<float>& parameters) {
  return place.host ? ppo_training_on_host(setting, layout, parameters.data(), ThreadOrder::kBackwards)
                    : ppo_training_on_device(setting, layout, parameters.data());
}

PpoTrainingSetting training_setting(std::string_view environment, int environments, int steps, int minibatch,
                                    int epochs) {
  PpoTrainingSetting setting;
  setting.environment = environment;
  setting.seed = kSeed;
  setting.environments = environments;
  setting.steps = steps;
  setting.minibatch = minibatch;
  setting.epochs = epochs;
  return setting;
}

void check_training(const Place& place, Report& report) {
  for (const char* name : {"CartPole-v1", "Pendulum-v1"}) {
    const NetworkLayout layout = network_of(find_environment(name)->info(), 64);
    const std::vector<float> parameters = parameters_of(layout);
    const PpoTrainingSetting setting = training_setting(name, 300, 7, 1000, 2);
    const auto expected = ppo_training_on_host(setting, layout, parameters.data());
    const auto seen = training(place, setting, layout, parameters);
    for (int round = 0; round < 2; ++round) {
      expected->round();
      seen->round();
    }
    const double apart = relative_distance(seen->parameters(), expected->parameters());
    report.check(std::string("ppo_64x64/") + name, apart < 1e-4, apart);
  }
}

void time_training(const Place& place, Report& report) {
  if (place.host) return;
  for (const SolvingCase& wanted : kSolvingCases) {
    PpoTrainingSetting setting =
        training_setting(wanted.environment, wanted.environments, wanted.steps, wanted.minibatch, wanted.epochs);
    setting.learning_rate = wanted.learning_rate;
    setting.gamma = wanted.gamma;
    const NetworkLayout layout = network_of(find_environment(wanted.environment)->info(), 64);
    const auto run = training(place, setting, layout, first_parameters(layout));
    time_to_threshold(report, "ppo_to_threshold", wanted, layout,
                      {[&] { return run->round(); }, [&] { return run->parameters(); }});
  }
}

}  // namespace prl::gpu
