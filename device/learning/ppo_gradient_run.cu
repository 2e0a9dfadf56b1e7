// The device's form.
#include "device/learning/ppo_gradient_run.hpp"

// nvcc 13 garbles the types of warp_tile.hpp if the gradient's header comes first.
#include "device/platform/cuda_place.cuh"

#include "device/learning/ppo_gradient_launch.hpp"

namespace prl {

std::unique_ptr<FusedPpoGradient> ppo_gradient_on_device(std::string_view environment, const NetworkLayout& layout,
                                                         const PpoLossSetting& loss) {
  return make_ppo_gradient<CudaPlace>(environment, layout, loss);
}

}  // namespace prl
