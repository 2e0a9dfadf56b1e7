// Which of the forward passes a network has: by the width of its hidden layers.
#pragma once

#include <type_traits>

#include "device/networks/narrow_forward.hpp"
#include "device/networks/wide_forward.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl {

// Calls visit(std::type_identity<Forward>()).
template <typename Visit>
void visit_forward(const RolloutNetwork& network, const Visit& visit) {
  if (network.width == kWideWidth) {
    visit(std::type_identity<WideForward>());
  } else {
    visit(std::type_identity<NarrowForward>());
  }
}

}  // namespace prl
