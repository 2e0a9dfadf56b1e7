// Backpropagation through time for the LSTM of core/policies/lstm.hpp, over whole sequences.
//
//   dc_t = dh_t o (1 - tanh(c_t)^2) + dc_{t+1} f_{t+1},   dh_t = dy_t + dgates_{t+1} W_h^T
//   dgates = (dc g i (1 - i),  dc c_{t-1} f (1 - f),  dc i (1 - g^2),  dh tanh(c) o (1 - o))
//
// Source: Graves, "Supervised sequence labelling with recurrent neural networks" (2012), section 4.6. No derivative
// crosses an episode's start, nor reaches a sequence's first state.
//
// Rows are packed by time, so that one product serves all sequences of a step, and products by the inputs and for the
// weights' gradients take all rows at once.
#pragma once

#include <span>
#include <vector>

#include "algorithms/networks/sequences.hpp"

namespace prl {

class LstmPasses {
 public:
  // `state_offset`: where this layer's h and c begin in a state. Nothing is allocated after construction.
  LstmPasses(const LstmLayer& layer, int state_offset, int max_rows);

  // Returns the hidden states h. They and `inputs` are [rows][width], in the order of the sequences.
  const float* forward(const float* parameters, const float* inputs, const Sequences& sequences);
  const float* outputs() const { return outputs_.data(); }
  // Writes this layer's h and c after `row` to their place in `state`.
  void copy_state_after(int row, float* state) const;

  // `delta` is the derivative by the outputs, and becomes that by the inputs. Writes the layer's part of `gradient`.
  void backward(const float* parameters, float* delta, std::span<float> gradient);

 private:
  static constexpr int kNone = -1;

  void pack(const float* inputs, const Sequences& sequences);
  void gates_backward(int packed);
  float* row_of(AlignedBuffer<float>& buffer, int row, int parts = 1) const {
    return buffer.data() + area(row, parts * layer_.width());
  }

  LstmLayer layer_;
  int state_offset_;
  std::vector<int> step_begins_;  // the first packed row of each step, and the end of the last
  std::vector<int> packed_;       // the packed index of each row
  std::vector<int> before_;       // the packed row whose state each packed row starts from, or kNone
  // These buffers are in packed order.
  AlignedBuffer<float> inputs_, gates_, h_before_, c_before_, h_, c_, d_h_, d_c_;
  AlignedBuffer<float> outputs_;
  AlignedBuffer<float> scratch_;
  AlignedBuffer<float> transposed_;
};

}  // namespace prl
