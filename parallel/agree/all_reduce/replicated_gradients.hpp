// All-reduce in shared memory with one barrier an update, for small networks. Each member publishes its gradient, sums all
// members' gradients, and takes the whole optimiser step on its private copy of the parameters. The sums are those of
// gradient_reduction.hpp, so all copies are bitwise identical to each other and to what shared_gradients.hpp computes.
//
// A member computes in private memory only, and touches shared lines in two streaming passes. In exchange it repeats the
// others' share of the sum and of the step, which pays only while the parameters are few.
//
// A member has two slots on the board and uses them in turn. It writes a slot before barrier n, and the others read it
// between barriers n and n + 1. It writes that slot again after barrier n + 1, at which every reader has arrived with its
// reading done. The barrier orders all that precedes it before all that follows it, so the slots are plain memory.
//
// What is counted, for P members and S bytes of parameters, an update, over all members:
//   gradients      S P (P - 1)    read of the others' gradients
// Publishing and adding are `transfer_seconds`, and the time at the barrier is `waiting_seconds`.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/all_reduce/shared_gradients.hpp"

namespace prl {

// Whether one barrier should be faster than three. It is the rule of --all-reduce auto.
bool one_barrier_pays(int members, std::size_t parameter_count);

class ReplicatedGradients final : public GradientAgreement {
 public:
  // The board must have been made with this many shards for each member.
  static constexpr int kSlots = 2;

  // Waits for all members, and then copies the first parameters from the board, where one of them has put them. `waiting`
  // is a watch or a Waiter, as for SharedGradients. `board` must outlive this. Throws std::invalid_argument for a board
  // without two slots a member, and what the watch throws.
  template <typename Waiting>
  ReplicatedGradients(GradientBoard& board, int member, Waiting waiting)
      : board_(board),
        member_(member),
        meetings_(board, member, std::move(waiting)),
        parameters_(board.parameters().size()),
        gradient_(parameters_.size()),
        sum_(parameters_.size()),
        terms_(static_cast<std::size_t>(board.members())) {
    take_first_parameters();
  }

  // Where this member's learner must keep its parameters and the gradient of its one shard.
  LearnerStorage storage() { return {parameters_.span(), {gradient_.span()}}; }

  void sum(std::span<double> values) override { meetings_.sum(values); }
  // Throws std::logic_error if the learner does not use storage().
  void update(Learner& learner) override;
  ParameterRange stepped_range() const override { return {0, parameters_.size()}; }
  CommunicationLedger& ledger() override { return meetings_.ledger(); }

 private:
  void take_first_parameters();
  void publish_gradient();
  // Returns the square sum of the summed gradient.
  double sum_all_gradients();

  GradientBoard& board_;
  int member_;
  SharedGradients meetings_;  // for its barrier, its sums of doubles and its ledger
  AlignedBuffer<float> parameters_;
  AlignedBuffer<float> gradient_;
  AlignedBuffer<float> sum_;
  std::vector<const float*> terms_;  // scratch, one a member
  int slot_ = 0;
};

}  // namespace prl
