// Orthogonalises a matrix by Gram and Schmidt's method, modified: what has become a unit vector is taken out of all that
// follow at once.
//
//   q_i = a_i / |a_i|,  a_j <- a_j - (q_i . a_j) q_i  for j > i
//
// Source: Golub, Van Loan, "Matrix Computations", section 5.2. Its loss of orthogonality is of the order of the rounding
// times the condition number: in double precision, and for the Gaussian matrices it is used on, far below a float's.
#pragma once

#include <functional>
#include <span>

namespace prl {

// Replaces the row-major `matrix` [rows][columns] by the orthogonal factor of its QR decomposition (of its transpose's, if
// it is wide), with signs such that the diagonal of R is positive. Its shorter side becomes orthonormal. Allocates.
// `watch` is called often while a large matrix is worked on, and may throw.
void make_orthogonal(std::span<float> matrix, int rows, int columns, const std::function<void()>& watch = {});

}  // namespace prl
