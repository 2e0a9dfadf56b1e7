// An all-reduce of encoded gradients, after which every member takes the whole optimiser step.
//
// As an all-gather, for P members and an encoded gradient of S_c bytes:
//   1. member m sends b_m = encode(g_m) to every other
//   2. all sum g = ((decode(b_0) + decode(b_1)) + ..), in member order
// That moves S_c P (P - 1) bytes, where plain gradients of S bytes move 2 S (P - 1) (transport_gradients.hpp).
//
// With more than two members, a reduce-scatter comes first, which brings the bytes down to 2 S_c (P - 1):
//   1. the gradient is cut into P equal slices, and member m sends encode(slice j of g_m) to member j
//   2. member j decodes and sums them in member order, and sends the encoded sum to every other
// Each value is thus rounded twice. A codec with error feedback always takes the all-gather, because its remainder belongs
// to one vector.
//
// The seconds of encoding and decoding count as transfer.
#pragma once

#include <memory>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/gradient_agreement.hpp"
#include "parallel/agree/ordered_sum.hpp"
#include "parallel/transport/codec/codec_setting.hpp"

namespace prl {

class CompressedGradients final : public GradientAgreement {
 public:
  // One shard a member. `transport` must outlive it.
  CompressedGradients(Transport& transport, std::size_t parameter_count, const CodecSetting& codec, std::uint64_t seed);

  void sum(std::span<double> values) override { sums_.add_up(values); }
  void update(Learner& learner) override;
  ParameterRange stepped_range() const override { return {0, parameter_count_}; }
  void add_state(RunState& state) override;
  CommunicationLedger& ledger() override { return transport_.ledger(); }

 private:
  using Messages = std::vector<AlignedBuffer<std::byte>>;  // by member

  // The slice that `member` sums, which is the whole gradient without a reduce-scatter.
  std::span<float> slice_of(int member);
  std::span<const float> reduce_scatter(std::span<const float> gradient);
  void all_gather(std::span<const float> values);

  Transport& transport_;
  std::size_t parameter_count_;
  std::size_t slices_;
  std::size_t slice_length_;
  std::unique_ptr<Codec> codec_;
  OrderedSum sums_;
  PieceExchange pieces_;
  Messages scattered_;
  Messages received_;
  AlignedBuffer<float> values_;  // zeros fill up the last slices
  std::uint64_t encoded_vectors_ = 0;
};

}  // namespace prl
