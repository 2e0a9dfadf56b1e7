// The FusedPpoGradient of algorithms/ppo/fused_gradient.hpp, written once for HostPlace and CudaPlace.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "device/learning/ppo_gradient.hpp"
#include "device/stepping/environment_types.hpp"

namespace prl {

template <Environment E, typename Place>
class PpoGradientLaunch final : public FusedPpoGradient {
 public:
  template <typename... Arguments>
  PpoGradientLaunch(const RolloutNetwork& network, const PpoLossSetting& loss, Arguments... of_place)
      : network_(network), loss_(loss), place_(of_place...) {}

  // There are no more blocks than run at the same time, and none without a tile.
  std::int32_t partial_sums(std::int32_t size) const override {
    const std::int32_t fitting = std::max(1, place_.most_blocks() / stacks());
    return std::min(fitting, covering_blocks(size, kBlockRows));
  }

  void launch(const FusedMinibatch& minibatch, DeviceStream stream) override {
    const PpoGradient<E> gradient{network_, loss_, minibatch, partial_sums(minibatch.size)};
    place_.for_blocks(gradient.slices * stacks(), gradient.shared_bytes(), gradient, stream);
  }

 private:
  std::int32_t stacks() const { return static_cast<std::int32_t>(network_.stack_count()); }

  RolloutNetwork network_;
  PpoLossSetting loss_;
  Place place_;
};

template <typename Place, typename... Arguments>
std::unique_ptr<FusedPpoGradient> make_ppo_gradient(std::string_view environment, const NetworkLayout& layout,
                                                    const PpoLossSetting& loss, Arguments... of_place) {
  const RolloutNetwork network = rollout_network(layout);
  if (network.width != kRolloutWidth || !layout.spec.value_hidden.empty()) {
    throw std::invalid_argument("PPO's kernel learns only layers of 64 units with linear heads");
  }
  std::unique_ptr<FusedPpoGradient> gradient;
  const bool known = visit_environment(environment, [&](auto type) {
    using E = typename decltype(type)::type;
    gradient = std::make_unique<PpoGradientLaunch<E, Place>>(network, loss, of_place...);
  });
  if (!known) throw std::invalid_argument("no environment is called '" + std::string(environment) + "': see prl list");
  return gradient;
}

}  // namespace prl
