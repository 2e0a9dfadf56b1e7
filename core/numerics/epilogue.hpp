// The epilogue of a matrix product (matrix_product.hpp), applied to sums that are still in registers.
#pragma once

#include <cstddef>

#include "core/numerics/lanes.hpp"
#include "core/numerics/matrix_product.hpp"

namespace prl {

// Applies the epilogue to `count` lanes of C at `offset`. Only the derivatives read `activations`.
template <Epilogue Kind>
inline Lanes apply_epilogue(Lanes sums, const float* activations, std::ptrdiff_t offset, int count = kLaneCount) {
  const Lanes zero = Lanes::broadcast(0.0F);
  if (Kind == Epilogue::kNone) return sums;
  if (Kind == Epilogue::kRelu) return {sums.value > zero.value ? sums.value : zero.value};
  const float* const from = activations + offset;
  const Lanes h = count == kLaneCount ? Lanes::load(from) : Lanes::load_partial(from, count);
  if (Kind == Epilogue::kReluDerivative) return {h.value > zero.value ? sums.value : zero.value};
  return {sums.value * (1.0F - h.value * h.value)};
}

// Calls `body` with the epilogue as its template argument, so that its loops have no branch on it.
template <typename Body>
[[gnu::always_inline]] inline void with_epilogue(Epilogue epilogue, const Body& body) {
  switch (epilogue) {
    case Epilogue::kNone:
      return body.template operator()<Epilogue::kNone>();
    case Epilogue::kRelu:
      return body.template operator()<Epilogue::kRelu>();
    case Epilogue::kReluDerivative:
      return body.template operator()<Epilogue::kReluDerivative>();
    case Epilogue::kTanhDerivative:
      return body.template operator()<Epilogue::kTanhDerivative>();
  }
}

}  // namespace prl
