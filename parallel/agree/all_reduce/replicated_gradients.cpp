#include "parallel/agree/all_reduce/replicated_gradients.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/accounting/time_account.hpp"
#include "parallel/agree/gradient_reduction.hpp"

namespace prl {

// Each member reads all gradients, so the work that one barrier adds grows with their total size. What it saves does not.
// On two cores the two ways tie at about this size.
bool one_barrier_pays(int members, std::size_t parameter_count) {
  constexpr std::size_t kMostFloatsOfAllGradients = 4096;
  return members > 1 && static_cast<std::size_t>(members) * parameter_count <= kMostFloatsOfAllGradients;
}

void ReplicatedGradients::take_first_parameters() {
  if (board_.shards_per_member() != kSlots) {
    throw std::invalid_argument("all-reduce with one barrier needs a board with two gradients for each member");
  }
  meetings_.wait_for_all(Purpose::kControl);
  std::ranges::copy(board_.parameters(), parameters_.data());
}

void ReplicatedGradients::update(Learner& learner) {
  if (learner.parameters().data() != parameters_.data() || learner.gradient(0).data() != gradient_.data()) {
    throw std::logic_error("a learner that steps a private copy must keep it in its agreement's storage");
  }
  publish_gradient();
  meetings_.wait_for_all(Purpose::kGradients);
  const double gradient_square_sum = sum_all_gradients();
  slot_ = (slot_ + 1) % kSlots;
  learner.apply_gradient(stepped_range(), sum_.span(), gradient_square_sum);
  learner.finish_update();
}

void ReplicatedGradients::publish_gradient() {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  std::ranges::copy(gradient_.span(), board_.gradient(member_, slot_).begin());
  ledger().add_transfer(Purpose::kGradients, monotonic_seconds() - start_seconds);
}

double ReplicatedGradients::sum_all_gradients() {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  const int members = board_.members();
  double square_sum = 0.0;
  // The norm is summed range by range, as members that own a range each would do it.
  for (int owner = 0; owner < members; ++owner) {
    const ParameterRange range = range_of(owner, members, sum_.size());
    for (int member = 0; member < members; ++member) {
      const float* gradient = member == member_ ? gradient_.data() : board_.gradient(member, slot_).data();
      terms_[static_cast<std::size_t>(member)] = gradient + range.begin;
    }
    square_sum += sum_gradients_and_squares(terms_, sum_.span().subspan(range.begin, range.size()));
  }
  for (int other = 1; other < members; ++other) ledger().add_message(Purpose::kGradients, sum_.span().size_bytes());
  ledger().add_transfer(Purpose::kGradients, monotonic_seconds() - start_seconds);
  return square_sum;
}

}  // namespace prl
