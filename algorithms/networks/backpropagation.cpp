#include "algorithms/networks/backpropagation.hpp"

#include "algorithms/networks/agent_network.hpp"
#include "algorithms/networks/flat_network.hpp"
#include "algorithms/networks/image_network.hpp"
#include "algorithms/networks/module_network.hpp"
#include "algorithms/normalisation/normalised_network.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {

std::unique_ptr<DifferentiableNetwork> make_network(Backpropagation kind, const NetworkLayout& layout, int max_rows) {
  std::unique_ptr<DifferentiableNetwork> network;
  if (layout.spec.module != nullptr) {
    network = std::make_unique<ModuleNetwork>(layout.spec);
  } else if (!has_own_kernels(kind, layout.spec)) {
    network = torch_library().make_autograd_network(layout);
  } else if (layout.spec.image) {
    network = std::make_unique<ImageNetwork>(layout, max_rows);
  } else {
    network = std::make_unique<FlatNetwork>(layout, max_rows);
  }
  if (layout.spec.agents > 0) return std::make_unique<AgentNetwork>(std::move(network), layout, max_rows);
  if (!layout.spec.normalise_observations && !layout.spec.masked) return network;
  return std::make_unique<NormalisedNetwork>(std::move(network), layout, max_rows);
}

}  // namespace prl
