#include "device/learning/ppo_gradient_run.hpp"

#include "device/learning/ppo_gradient_launch.hpp"
#include "device/platform/host_place.hpp"

namespace prl {

std::unique_ptr<FusedPpoGradient> ppo_gradient_on_host(std::string_view environment, const NetworkLayout& layout,
                                                       const PpoLossSetting& loss, ThreadOrder order) {
  return make_ppo_gradient<HostPlace>(environment, layout, loss, order);
}

}  // namespace prl
