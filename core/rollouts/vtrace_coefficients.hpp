// What can be chosen of V-trace (algorithms/returns/vtrace.hpp has the equations), for the processor and a GPU.
#pragma once

namespace prl {

struct VtraceCoefficients {
  float gamma = 0.99F;
  float lambda = 1.0F;
  float rho_bar = 1.0F;
  float c_bar = 1.0F;
};

}  // namespace prl
