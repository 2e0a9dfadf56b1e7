// A network's output heads: layers of one or a few outputs, for which registers hold inputs in place of outputs.
//
//   y[r][j] = b[j] + sum over k of x[r][k] W[k][j],   summed up as core/numerics/partial_sums.hpp says
//
// A row's bits depend neither on the other rows nor on the width of the registers.
#pragma once

#include "core/policies/network_layout.hpp"

namespace prl {

// The head's weights with those of an output together, [outputs][inputs]: where `parameters` have them so, which is a head
// of one output, else a copy in `room`.
const float* weights_by_output(const DenseLayer& head, const float* parameters, float* room);

// `weights`: those of `parameters`, [head.outputs][head.inputs]. `inputs`: [rows][head.inputs], `outputs`:
// [rows][head.outputs]. Does not allocate.
void apply_head(const DenseLayer& head, const float* parameters, const float* weights, const float* inputs, int rows,
                float* outputs);

}  // namespace prl
