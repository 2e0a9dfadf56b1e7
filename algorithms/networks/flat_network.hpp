// The actor-critic network on flat parameters with its backward pass written out, on the suite's own matrix product.
//
//   forward   h_l = act(h_{l-1} W_l + b_l),  head = h_L W_p + b_p,  value = h'_L W_v + b_v
//   backward  dW = x^T dy,  db = sum over rows of dy,  dx = dy W^T,  dz = dh * act'(h)
//
// Source: Rumelhart, Hinton, Williams, "Learning representations by back-propagating errors" (1986). Deviation: none.
// The derivative with respect to the observations is computed only for the features of images. Forward bits are those of
// PolicyKernel, so the importance ratio of the first minibatch is exactly 1.
//
// A large batch passes all layers in blocks that stay in the cache. Sums go on from block to block, so the bits are the same.
// Lent threads divide each pass as hidden_layers.hpp says, unless the network is recurrent.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "algorithms/networks/differentiable_network.hpp"
#include "algorithms/networks/hidden_layers.hpp"
#include "algorithms/networks/lstm_passes.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

class FlatNetwork final : public DifferentiableNetwork {
 public:
  // Buffers for up to `max_rows` rows; nothing is allocated later.
  FlatNetwork(const NetworkLayout& layout, int max_rows);

  int parts() const override { return static_cast<int>(stacks_.size()); }
  const float* features() const override { return features_of_head(0); }
  void set_sequences(int part, const Sequences& sequences) override { stacks_[area(part, 1)].sequences = &sequences; }
  void copy_state_after(int row, float* state) const override;
  void forward_part(int part, const float* parameters, const float* observations, int rows, float* heads,
                    float* values) override;
  void backward_part(int part, const float* parameters, const float* d_heads, const float* d_values,
                     std::span<float> gradient) override;
  int block_rows() const override { return layout_.spec.recurrent ? 0 : rows_at_once(); }
  void continue_gradient(int part) override { stacks_[area(part, 1)].continues = true; }
  // Of a network with images, after a part's backward pass: the derivative by its inputs, [rows][features].
  float* input_derivative(int part) { return stacks_[area(part, 1)].layers.delta(0, {}); }

 private:
  // What the passes of one stack and its heads keep and need: stacks share nothing that is written.
  struct alignas(kCacheLineBytes) Stack {
    HiddenLayers layers;
    double cost = 0.0;  // the multiply-adds of one row's forward pass, with the heads and their layers
    int rows = 0;
    bool continues = false;  // in the next backward pass
    std::optional<LstmPasses> core = {};
    const Sequences* sequences = nullptr;
    AlignedBuffer<float> joined_outputs = {};  // [rows][head_size + 1]
    AlignedBuffer<float> joined_weights = {};  // [head_size + 1][width], from the forward pass
    AlignedBuffer<float> head_scratch = {};    // [head_size + 1][width]
  };

  // A head with the derivatives of its outputs, [rows][outputs].
  struct HeadOutputs {
    std::size_t index = 0;  // 0 the policy's, 1 the value's
    DenseLayer head;
    const float* d_outputs = nullptr;
  };

  // The rows of a block, which grows with the threads that share it.
  int rows_at_once() const;
  int pieces_of(const Stack& stack, int rows) const;
  // The heads that a stack feeds, of which 0 is the policy's and 1 the value's.
  IndexSpan heads_of(int part) const { return layout_.spec.shared_trunk ? IndexSpan{0, 2} : IndexSpan{part, 1}; }
  const DenseLayer& head_at(int head) const { return head == 0 ? layout_.policy_head : layout_.value_head; }
  void forward_rows(int part, const float* parameters, IndexSpan rows, std::array<float*, 2> results);
  // delta = sum over the given heads of d_output W^T.
  static void pass_back_heads(Stack& stack, std::span<const HeadOutputs> heads, BlockRows rows, Activated features);
  // The same through the heads' hidden layers.
  void pass_back_branches(Stack& stack, std::span<const HeadOutputs> heads, const float* parameters, BlockRows rows);
  // Only an LSTM, whose rows are never divided, writes to `gradient`.
  void pass_back_rows(Stack& stack, std::span<const HeadOutputs> heads, const float* parameters, BlockRows rows,
                      std::span<float> gradient);
  // Null unless the pieces of a block should hand on the gradient, and not exchange their rows (hidden_layers.hpp).
  Relay* relay_for(const Stack& stack, int rows, int pieces) const;
  void relay_gradient(Stack& stack, std::span<const HeadOutputs> heads, BlockRows rows, std::span<float> gradient,
                      bool adds, Relay& relay, int piece);
  const float* features_of_head(std::size_t head) const;

  NetworkLayout layout_;
  int block_rows_;       // for one thread
  int most_block_rows_;  // that the buffers hold
  std::vector<Stack> stacks_;
  std::vector<HiddenLayers> branches_;  // each head's own hidden layers, of which there may be none
  bool branching_ = false;
};

}  // namespace prl
