// The launch of device/learning/ppo_gradient.hpp, on the device or, as its check, on the host.
#pragma once

#include <memory>
#include <string_view>

#include "algorithms/ppo/fused_gradient.hpp"
#include "algorithms/ppo/ppo_row.hpp"
#include "core/policies/network_layout.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

// Throw std::invalid_argument, one line, for an environment or a network that the kernel does not know, and DeviceError
// if there is no device.
std::unique_ptr<FusedPpoGradient> ppo_gradient_on_device(std::string_view environment, const NetworkLayout& layout,
                                                         const PpoLossSetting& loss);
std::unique_ptr<FusedPpoGradient> ppo_gradient_on_host(std::string_view environment, const NetworkLayout& layout,
                                                       const PpoLossSetting& loss,
                                                       ThreadOrder order = ThreadOrder::kForwards);

}  // namespace prl
