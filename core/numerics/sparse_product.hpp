// The product of matrix_product.hpp without the terms in which A is zero, as about half of them are behind a ReLU.
//
// Such a term does not change its sum, so the result is bitwise identical to the dense product. The exceptions are the
// sign of a sum that is zero, and a B that is not finite.
#pragma once

#include "core/numerics/matrix_product.hpp"

namespace prl {

// Computes C and returns true where that is faster than the dense product: with AVX2, or with AVX-512 on Zen 5, for at least
// 64 columns, and for an A whose first values are sparse enough.
bool multiply_sparse(const MatrixProduct& p);

}  // namespace prl
