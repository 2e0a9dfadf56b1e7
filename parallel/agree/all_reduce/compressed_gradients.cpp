#include "parallel/agree/all_reduce/compressed_gradients.hpp"

#include <algorithm>

#include "core/accounting/time_account.hpp"
#include "core/accounting/update_parts.hpp"

namespace prl {
namespace {

std::size_t as_size(int number) { return static_cast<std::size_t>(number); }

template <typename Work>
void count_as_transfer(CommunicationLedger& ledger, const Work& work) {
  const double start_seconds = monotonic_seconds();
  work();
  ledger.add_transfer(Purpose::kGradients, monotonic_seconds() - start_seconds);
}

}  // namespace

CompressedGradients::CompressedGradients(Transport& transport, std::size_t parameter_count, const CodecSetting& codec,
                                         std::uint64_t seed)
    : transport_(transport),
      parameter_count_(parameter_count),
      slices_(transport.size() > 2 && !codec.has_error_feedback() ? as_size(transport.size()) : 1),
      slice_length_((parameter_count + slices_ - 1) / slices_),
      codec_(make_codec(codec, slice_length_, seed, transport.rank())),
      sums_(transport),
      pieces_(transport),
      values_(slices_ * slice_length_) {
  for (int member = 0; member < transport.size(); ++member) {
    received_.emplace_back(codec_->encoded_bytes());
    if (slices_ > 1) scattered_.emplace_back(codec_->encoded_bytes());
  }
}

std::span<float> CompressedGradients::slice_of(int member) {
  return values_.span().subspan(as_size(member) % slices_ * slice_length_, slice_length_);
}

std::span<const float> CompressedGradients::reduce_scatter(std::span<const float> gradient) {
  const int own = transport_.rank();
  const auto sent_to = [this](int member) { return scattered_[as_size(member)].span(); };
  const auto received_from = [this](int member) { return received_[as_size(member)].span(); };
  count_as_transfer(ledger(), [&] {
    std::ranges::copy(gradient, values_.data());
    std::ranges::fill(values_.span().subspan(parameter_count_), 0.0F);
    for (int member = 0; member < transport_.size(); ++member) {
      codec_->encode(slice_of(member), encoded_vectors_ + as_size(member), sent_to(member));
    }
  });
  pieces_.run(sent_to, received_from, Purpose::kGradients);
  const std::span<float> own_sum = slice_of(own);
  count_as_transfer(ledger(), [&] {
    std::ranges::fill(own_sum, 0.0F);
    for (int member = 0; member < transport_.size(); ++member) {
      const std::span<const std::byte> bytes = member == own ? sent_to(own) : received_from(member);
      codec_->decode_add(bytes, encoded_vectors_ + as_size(own), 1.0F, own_sum);
    }
  });
  encoded_vectors_ += slices_;
  return own_sum;
}

void CompressedGradients::all_gather(std::span<const float> values) {
  const auto bytes_of = [this](int member) { return received_[as_size(member)].span(); };
  const std::span<std::byte> own_bytes = bytes_of(transport_.rank());
  count_as_transfer(ledger(), [&] { codec_->encode(values, encoded_vectors_, own_bytes); });
  pieces_.run([&](int) { return own_bytes; }, bytes_of, Purpose::kGradients);
  count_as_transfer(ledger(), [&] {
    std::ranges::fill(values_.span(), 0.0F);
    for (int member = 0; member < transport_.size(); ++member) {
      codec_->decode_add(bytes_of(member), encoded_vectors_, 1.0F, slice_of(member));
    }
  });
  ++encoded_vectors_;
}

void CompressedGradients::update(Learner& learner) {
  const PartScope transfer(TimePart::kTransfer);
  const std::span<const float> own_gradient = learner.gradient(0);
  all_gather(slices_ > 1 ? reduce_scatter(own_gradient) : own_gradient);
  const std::span<const float> gradient = values_.span().first(parameter_count_);
  switch_to_optimiser();
  learner.apply_gradient({0, gradient.size()}, gradient, square_sum(gradient));
  learner.finish_update();
}

void CompressedGradients::add_state(RunState& state) {
  state.add_value("encoded updates", encoded_vectors_);
  codec_->add_state(state);
}

}  // namespace prl
