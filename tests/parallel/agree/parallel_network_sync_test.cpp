#include <memory>
#include <vector>

#include "parallel/agree/network_sync.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

namespace {

// Doubles the change since the start, which would make a shrinking variance negative.
class Extrapolation final : public ParameterSync<float> {
 public:
  explicit Extrapolation(std::span<const float> initial) : initial_(initial.begin(), initial.end()) {}

  Meeting meet(std::span<float> parameters) override {
    REQUIRE(parameters.size() == initial_.size());
    for (std::size_t i = 0; i < parameters.size(); ++i) parameters[i] += parameters[i] - initial_[i];
    return {};
  }

  CommunicationLedger& ledger() override { return ledger_; }

 private:
  std::vector<float> initial_;
  CommunicationLedger ledger_;
};

}  // namespace

TEST_CASE("a method that extrapolates moves the policy and the critics, and leaves the statistics between them") {
  const BufferLayout statistics{.offset = 2, .features = 1};
  const std::vector<float> initial = {1.0F, 2.0F, 0.0F, 0.0F, 1.0F, 3.0F};
  NetworkSync sync(initial, statistics,
                   [](std::span<const float> network) { return std::make_unique<Extrapolation>(network); });
  std::vector<float> learned = {2.0F, 4.0F, 64.0F, 0.5F, 0.25F, 6.0F};
  sync.meet(learned);
  CHECK(learned == std::vector<float>{3.0F, 6.0F, 64.0F, 0.5F, 0.25F, 9.0F});
}
