// A separate copy of the parameters, gradients and Adam moments of the value network (part 1), used while another core
// trains it (Learner::separate_parts()). The copy keeps the two cores from writing to the same cache lines.
//
// The policy's and the value function's layers alternate in the flat buffers. Padding between them would change the
// format of saved policies, and would have to be wider than a core prefetches.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "algorithms/optimisers/adam.hpp"
#include "core/learner.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

class PartStorage {
 public:
  // `joint` and `adam` must be the learner's own in every call. Only the first call allocates.
  void separate(const Learner& learner, const LearnerStorage& joint, Adam& adam, const AdamSetting& setting) {
    if (joint.shared != nullptr) return;
    if (!adam_) {
      allocate(learner, joint);
      adam_.emplace(joint.parameters.size(), setting);
    }
    copy_part(adam.first_moment(), adam_->first_moment());
    copy_part(adam.second_moment(), adam_->second_moment());
    follow(adam);
    // All parameters are copied, since both parts read the normalisation statistics.
    std::ranges::copy(joint.parameters, second_.parameters.begin());
    separate_ = true;
  }

  void join(const LearnerStorage& joint, Adam& adam) {
    if (!adam_) return;
    copy_part(second_.parameters, joint.parameters);
    copy_part(adam_->first_moment(), adam.first_moment());
    copy_part(adam_->second_moment(), adam.second_moment());
    separate_ = false;
  }

  LearnerStorage& of(int part, LearnerStorage& joint) { return separate_ && part == 1 ? second_ : joint; }

  Adam& of(int part, Adam& adam) { return separate_ && part == 1 && adam_ ? *adam_ : adam; }

  // Keeps the step number of the second part equal to that of `adam`, which a checkpoint may have restored.
  void follow(const Adam& adam) {
    while (adam_ && adam_->updates() < adam.updates()) adam_->finish_update();
  }

 private:
  void copy_part(std::span<const float> from, std::span<float> to) const {
    for (const ParameterRange range : ranges_) std::copy_n(&from[range.begin], range.size(), &to[range.begin]);
  }

  void allocate(const Learner& learner, const LearnerStorage& joint) {
    const std::size_t count = joint.parameters.size();
    second_.parameters = buffers_.emplace_back(count).span();
    for (std::size_t shard = 0; shard < joint.gradients.size(); ++shard) {
      second_.gradients.push_back(buffers_.emplace_back(count).span());
    }
    for (std::size_t i = 0; i < count; ++i) {
      if (learner.part_of_parameter(i) != 1) continue;
      if (ranges_.empty() || ranges_.back().end != i) ranges_.push_back({i, i});
      ++ranges_.back().end;
    }
  }

  std::vector<AlignedBuffer<float>> buffers_;
  LearnerStorage second_;
  std::vector<ParameterRange> ranges_;  // the parameters of the second part
  bool separate_ = false;
  std::optional<Adam> adam_;
};

}  // namespace prl
