// Rollouts that CPU workers have collected, on the device of a learner (gpu_rollout_learner.hpp).
//
// A round is rearranged by time in pinned memory, with its observations normalised, and goes to the device in one copy of
//
//   4 N T (observation size + action size + 4) + N T rounded up to a word
//
// bytes. For V-trace the copy also has 4 bytes for each cut that a round can have, and the observation of each that it has.
#pragma once

#include <torch/torch.h>

#include <cstdint>

#include "algorithms/tensor/gpu_queue.hpp"
#include "core/learner.hpp"
#include "core/policies/observation_normaliser.hpp"
#include "core/rollouts/time_major_segment.hpp"

namespace prl {

class StagedRollouts {
 public:
  StagedRollouts(GpuQueue& queue, const NetworkLayout& layout, const LearnerPlan& plan);

  // The pointers never change.
  const TimeMajorSegment& on_device() const { return on_device_; }

  // `segment` must have all steps of the plan's environments. `parameters` are the host's, and give the statistics of
  // the observations.
  void stage(const SegmentView& segment, const float* parameters);

 private:
  // Where the fields of a round begin in the words that are copied. The observations come first, and the cut
  // observations last, so that their unused room stays behind.
  struct Fields {
    Fields(const NetworkSpec& spec, const LearnerPlan& plan);

    std::int64_t rows;
    std::int64_t most_cuts;
    std::int64_t actions;
    std::int64_t log_probs;
    std::int64_t values;
    std::int64_t rewards;
    std::int64_t bootstrap;
    std::int64_t ends;
    std::int64_t rows_of_cuts;
    std::int64_t cut_observations;
    std::int64_t words;
  };

  TimeMajorSegment segment_in(float* first, const NetworkSpec& spec, const LearnerPlan& plan) const;
  void place_steps(const TrajectoryView& trajectory, int environment, const float* parameters);
  // Places the trajectory's cuts behind the `placed` ones, and returns their number.
  int place_cuts(const TrajectoryView& trajectory, int environment, const float* parameters, std::int64_t placed);
  void send(std::int64_t cuts);

  Fields fields_;
  ObservationNormaliser normaliser_;
  Uploads words_;
  torch::Tensor cut_observations_;  // [T N][observation_size], as the learners read them; undefined without cuts
  TimeMajorSegment on_host_;
  TimeMajorSegment on_device_;
};

}  // namespace prl
