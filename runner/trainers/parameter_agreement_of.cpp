#include "runner/trainers/parameter_agreement_of.hpp"

#include <stdexcept>

namespace prl {

std::unique_ptr<ParameterAgreement<float>> make_parameter_agreement(const RunConfiguration& c, Transport& transport,
                                                                    std::span<const float> initial) {
  const auto make = mode_of(c).make_agreement;
  if (make == nullptr) throw std::logic_error("no agreement on parameters");
  return make(c, transport, initial);
}

}  // namespace prl
