// The device's form.
#include "device/learning/ppo_training_run.hpp"

#include "device/platform/cuda_place.cuh"
#include "device/learning/ppo_training.hpp"

namespace prl {

std::unique_ptr<PpoTrainingRun> ppo_training_on_device(const PpoTrainingSetting& setting, const NetworkLayout& layout,
                                                       const float* parameters) {
  return make_ppo_training<CudaPlace>(setting, layout, parameters);
}

}  // namespace prl
