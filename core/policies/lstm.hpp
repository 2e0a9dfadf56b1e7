// One step of a long short-term memory.
//
//   (i, f, g, o) = x W_x + b_x + h W_h + b_h,   c' = sigma(f) c + sigma(i) tanh(g),   h' = sigma(o) tanh(c')
//
// Source: Hochreiter and Schmidhuber, "Long short-term memory" (1997), with the forget gate of Gers et al. (2000). Gates
// and biases are in the order of torch.nn.LSTM. Actors and learners both call this, so they agree bitwise.
#pragma once

#include "core/policies/network_layout.hpp"

namespace prl {

// The arrays of one step for `rows` rows. All but the gates are [rows][width].
struct LstmRows {
  int rows = 0;
  float* gates = nullptr;  // [rows][4 width]: x W_x + b_x before the step, and the activated gates after it
  const float* h_before = nullptr;
  const float* c_before = nullptr;
  float* h = nullptr;  // may be h_before, and c may be c_before
  float* c = nullptr;
};

// `scratch` is [rows][4 width].
void lstm_step(const LstmLayer& layer, const float* parameters, const LstmRows& step, float* scratch);

}  // namespace prl
