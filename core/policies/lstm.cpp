#include "core/policies/lstm.hpp"

#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {
namespace {

float sigmoid(float x) { return multiply_add(0.5F, fast_tanh(0.5F * x), 0.5F); }

}  // namespace

void lstm_step(const LstmLayer& layer, const float* parameters, const LstmRows& step, float* scratch) {
  const int width = layer.width();
  forward_dense(layer.hidden, parameters, step.h_before, step.rows, scratch);
  for (int row = 0; row < step.rows; ++row) {
    float* const gates = step.gates + area(row, 4 * width);
    const float* const from_h = scratch + area(row, 4 * width);
    const std::size_t at = area(row, width);
    const float* const c_before = step.c_before + at;
    float* const c = step.c + at;
    float* const h = step.h + at;
    PRL_INDEPENDENT_ITERATIONS
    for (int i = 0; i < width; ++i) {
      const int f = i + width;
      const int g = f + width;
      const int o = g + width;
      gates[i] = sigmoid(gates[i] + from_h[i]);
      gates[f] = sigmoid(gates[f] + from_h[f]);
      gates[g] = fast_tanh(gates[g] + from_h[g]);
      gates[o] = sigmoid(gates[o] + from_h[o]);
      c[i] = multiply_add(gates[f], c_before[i], gates[i] * gates[g]);
      h[i] = gates[o] * fast_tanh(c[i]);
    }
  }
}

}  // namespace prl
