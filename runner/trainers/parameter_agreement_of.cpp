#include "runner/trainers/parameter_agreement_of.hpp"

#include <stdexcept>

#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/agree/server/server_average.hpp"

namespace prl {

std::unique_ptr<ParameterAgreement<float>> make_parameter_agreement(const RunConfiguration& c, Transport& transport,
                                                                    std::span<const float> initial) {
  const auto make = mode_of(c).make_agreement;
  if (make == nullptr) throw std::logic_error("no agreement on parameters");
  return make(c, transport, initial);
}

std::unique_ptr<ParameterAgreement<float>> make_server_agreement(const RunConfiguration& c, Transport& transport,
                                                                 std::span<const float> initial) {
  return std::make_unique<ServerAverage<float>>(transport, initial, c.server_shards);
}

std::unique_ptr<ParameterAgreement<float>> make_gossip_agreement(const RunConfiguration& c, Transport& transport,
                                                                 std::span<const float> initial) {
  return make_gossip<float>(transport, c.graph, c.seed, initial.size());
}

}  // namespace prl
