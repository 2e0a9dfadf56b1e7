#include "algorithms/networks/lstm_passes.hpp"

#include <algorithm>
#include <functional>

#include "algorithms/networks/dense_passes.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/numerics/matrix_product.hpp"
#include "core/numerics/transpose.hpp"
#include "core/policies/lstm.hpp"
#include "core/policies/policy_kernel.hpp"

namespace prl {

LstmPasses::LstmPasses(const LstmLayer& layer, int state_offset, int max_rows)
    : layer_(layer),
      state_offset_(state_offset),
      packed_(area(max_rows, 1)),
      before_(packed_.size()),
      gates_(area(max_rows, 4 * layer.width())),
      scratch_(gates_.size()),
      transposed_(layer.hidden.weight_count()) {
  step_begins_.reserve(packed_.size() + 2);
  for (AlignedBuffer<float>* buffer : {&inputs_, &h_before_, &c_before_, &h_, &c_, &d_h_, &d_c_, &outputs_}) {
    *buffer = AlignedBuffer<float>(area(max_rows, layer.width()));
  }
}

void LstmPasses::pack(const float* inputs, const Sequences& sequences) {
  const int width = layer_.width();
  step_begins_.assign(1, 0);
  for (int t = 0, next = 0;; ++t) {
    for (int s = 0; s < sequences.count(); ++s) {
      if (t >= sequences.length(s)) continue;
      const int row = sequences.begin(s) + t;
      std::copy_n(inputs + area(row, width), width, row_of(inputs_, next));
      packed_[area(row, 1)] = next;
      before_[area(next, 1)] = t == 0 || sequences.ends_episode(row - 1) ? kNone : packed_[area(row - 1, 1)];
      if (t == 0) {
        std::copy_n(sequences.first_state(s) + state_offset_, width, row_of(h_before_, next));
        std::copy_n(sequences.first_state(s) + state_offset_ + width, width, row_of(c_before_, next));
      } else if (before_[area(next, 1)] == kNone) {
        std::fill_n(row_of(h_before_, next), width, 0.0F);
        std::fill_n(row_of(c_before_, next), width, 0.0F);
      }
      ++next;
    }
    if (next == step_begins_.back()) return;
    step_begins_.push_back(next);
  }
}

const float* LstmPasses::forward(const float* parameters, const float* inputs, const Sequences& sequences) {
  const int width = layer_.width();
  pack(inputs, sequences);
  forward_dense(layer_.input, parameters, inputs_.data(), step_begins_.back(), gates_.data());
  for (std::size_t t = 0; t + 1 < step_begins_.size(); ++t) {
    const int first = step_begins_[t];
    for (int packed = first; packed < step_begins_[t + 1]; ++packed) {
      const int before = before_[area(packed, 1)];
      if (before == kNone) continue;
      std::copy_n(row_of(h_, before), width, row_of(h_before_, packed));
      std::copy_n(row_of(c_, before), width, row_of(c_before_, packed));
    }
    lstm_step(layer_, parameters,
              {step_begins_[t + 1] - first, row_of(gates_, first, 4), row_of(h_before_, first),
               row_of(c_before_, first), row_of(h_, first), row_of(c_, first)},
              scratch_.data());
  }
  for (int row = 0; row < step_begins_.back(); ++row) {
    std::copy_n(row_of(h_, packed_[area(row, 1)]), width, row_of(outputs_, row));
  }
  return outputs_.data();
}

void LstmPasses::copy_state_after(int row, float* state) const {
  const std::size_t at = area(packed_[area(row, 1)], layer_.width());
  std::copy_n(c_.data() + at, layer_.width(), std::copy_n(h_.data() + at, layer_.width(), state + state_offset_));
}

// Replaces a row's gates by their derivatives, and its d_c_ by the derivative by the previous cell state.
void LstmPasses::gates_backward(int packed) {
  const int width = layer_.width();
  float* const gates = row_of(gates_, packed, 4);
  float* const d_c = row_of(d_c_, packed);
  const float* const d_h = row_of(d_h_, packed);
  const float* const c = row_of(c_, packed);
  const float* const c_before = row_of(c_before_, packed);
  PRL_INDEPENDENT_ITERATIONS
  for (int k = 0; k < width; ++k) {
    const float i = gates[k];
    const float f = gates[k + width];
    const float g = gates[k + 2 * width];
    const float o = gates[k + 3 * width];
    const float squashed = fast_tanh(c[k]);
    const float d_cell = d_c[k] + d_h[k] * o * (1.0F - squashed * squashed);
    gates[k] = d_cell * g * i * (1.0F - i);
    gates[k + width] = d_cell * c_before[k] * f * (1.0F - f);
    gates[k + 2 * width] = d_cell * i * (1.0F - g * g);
    gates[k + 3 * width] = d_h[k] * squashed * o * (1.0F - o);
    d_c[k] = d_cell * f;
  }
}

void LstmPasses::backward(const float* parameters, float* delta, std::span<float> gradient) {
  const int width = layer_.width();
  const int rows = step_begins_.back();
  for (int row = 0; row < rows; ++row)
    std::copy_n(delta + area(row, width), width, row_of(d_h_, packed_[area(row, 1)]));
  std::fill_n(d_c_.data(), area(rows, width), 0.0F);
  transpose(parameters + layer_.hidden.weight_offset, width, 4 * width, transposed_.data());
  for (std::size_t t = step_begins_.size() - 1; t-- > 0;) {
    const int first = step_begins_[t];
    const int end = step_begins_[t + 1];
    for (int packed = first; packed < end; ++packed) gates_backward(packed);
    multiply_whole(end - first, 4 * width, width, row_of(gates_, first, 4), transposed_.data(), scratch_.data());
    for (int packed = first; packed < end; ++packed) {
      const int before = before_[area(packed, 1)];
      if (before == kNone) continue;
      float* const d_h = row_of(d_h_, before);
      std::transform(d_h, d_h + width, row_of(scratch_, packed - first), d_h, std::plus<>());
      std::copy_n(row_of(d_c_, packed), width, row_of(d_c_, before));
    }
  }
  dense_gradient(layer_.input, inputs_.data(), gates_.data(), rows, gradient);
  dense_gradient(layer_.hidden, h_before_.data(), gates_.data(), rows, gradient);
  transpose(parameters + layer_.input.weight_offset, width, 4 * width, transposed_.data());
  multiply_whole(rows, 4 * width, width, gates_.data(), transposed_.data(), scratch_.data());
  for (int row = 0; row < rows; ++row)
    std::copy_n(row_of(scratch_, packed_[area(row, 1)]), width, delta + area(row, width));
}

}  // namespace prl
