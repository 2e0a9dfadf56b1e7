// The device's form.
#include "device/learning/ppo_gradient_run.hpp"

#include "device/learning/ppo_gradient_launch.hpp"
#include "device/platform/cuda_place.cuh"

namespace prl {

std::unique_ptr<FusedPpoGradient> ppo_gradient_on_device(std::string_view environment, const NetworkLayout& layout,
                                                         const PpoLossSetting& loss) {
  return make_ppo_gradient<CudaPlace>(environment, layout, loss);
}

}  // namespace prl
