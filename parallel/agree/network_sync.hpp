// Shows a synchronisation method only the network's parameters.
//
// A learner's flat buffer also holds the normaliser's count, means and variances, between the policy and any critics. A
// method that extrapolates would make variances negative. The learners pool the statistics in every round
// (synchronous_statistics.hpp), so a synchronisation leaves them as they are.
#pragma once

#include <algorithm>
#include <memory>
#include <span>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "parallel/agree/parameter_sync.hpp"

namespace prl {

class NetworkSync final : public ParameterSync<float> {
 public:
  // `initial` is the whole flat buffer. `make` is called once with its network parameters, and returns the method.
  template <typename Make>
  NetworkSync(std::span<const float> initial, const BufferLayout& statistics, const Make& make)
      : statistics_(statistics), network_(initial.size() - statistics.size()) {
    take_network(initial);
    method_ = make(std::span<const float>(network_.span()));
  }

  Meeting meet(std::span<float> buffer) override {
    take_network(buffer);
    const Meeting meeting = method_->meet(network_.span());
    std::ranges::copy(policy(), buffer.begin());
    std::ranges::copy(critics(), buffer.last(critics().size()).begin());
    return meeting;
  }

  void add_state(RunState& state) override { method_->add_state(state); }
  CommunicationLedger& ledger() override { return method_->ledger(); }

 private:
  std::span<float> policy() { return network_.span().first(statistics_.offset); }
  std::span<float> critics() { return network_.span().subspan(statistics_.offset); }

  void take_network(std::span<const float> buffer) {
    std::ranges::copy(buffer.first(policy().size()), policy().begin());
    std::ranges::copy(buffer.last(critics().size()), critics().begin());
  }

  BufferLayout statistics_;
  AlignedBuffer<float> network_;
  std::unique_ptr<ParameterSync<float>> method_;
};

}  // namespace prl
