#include "device/learning/ppo_training_run.hpp"

#include <stdexcept>
#include <string>

#include "device/learning/ppo_training.hpp"
#include "device/platform/host_place.hpp"

namespace prl {

void check_training(const PpoTrainingSetting& setting, const NetworkLayout& layout) {
  if (rollout_network(layout).width != kRolloutWidth) {
    throw std::invalid_argument("GPU training needs two hidden layers of 64 units: give those, or learn on the CPU");
  }
  if (layout.buffers.size() > 0) throw std::invalid_argument("GPU training does not normalise: learn on the CPU");
  if (setting.environments < 1 || setting.steps < 1 || setting.epochs < 1 || setting.minibatch < 1) {
    throw std::invalid_argument("environments, steps, epochs and minibatch must be at least 1");
  }
  const std::int64_t rows = static_cast<std::int64_t>(setting.environments) * setting.steps;
  if (rows > (std::int64_t{1} << 31)) {
    throw std::invalid_argument(std::to_string(rows) +
                                " rows a round are more than 2^31: take fewer environments or shorter segments");
  }
}

std::unique_ptr<PpoTrainingRun> ppo_training_on_host(const PpoTrainingSetting& setting, const NetworkLayout& layout,
                                                     const float* parameters, ThreadOrder order) {
  return make_ppo_training<HostPlace>(setting, layout, parameters, order);
}

}  // namespace prl
