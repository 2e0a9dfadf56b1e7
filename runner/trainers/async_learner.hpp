// One asynchronous learner, in shared memory or as an MPI rank: its environments, parameters, gradient and loop.
#pragma once

#include "parallel/schedule/async_worker.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/async_plan.hpp"

namespace prl {

class AsyncLearner {
 public:
  int index() const { return index_; }
  AsyncWorker& worker() { return *worker_; }
  Actor& actor() { return *actor_; }
  Learner& learner() { return *learner_; }
  const Learner& learner() const { return *learner_; }
  std::span<float> parameters() { return parameters_; }
  std::span<const float> own() const { return parameters_; }
  // Null unless the learners pool their statistics.
  StatisticsPool* statistics_pool() { return statistics_pool_.get(); }

  // Makes the loop that worker() returns. `link` is what it synchronises through, and `settings` end its arguments.
  template <typename Worker, typename Link, typename... Settings>
  void make_worker(const RunConfiguration& c, Link& link, const Settings&... settings) {
    const SegmentView segment = segment_of(c, index_, blocks_.data());
    worker_ = std::make_unique<Worker>(link, index_, *actor_, *learner_, segment, settings...);
    if (c.stagger_resets) worker_->leave_out_first_episodes();
    worker_->work_among(c.workers);
    worker_->start_after(rounds_done_before(c) * c.workers);
  }

 protected:
  // The parameters lie in `storage`, or in a buffer of this object's if `storage` is empty.
  AsyncLearner(const RunConfiguration& c, const NetworkLayout& layout, int index, std::unique_ptr<Actor> actor,
               std::span<float> storage = {})
      : index_(index),
        actor_(std::move(actor)),
        blocks_(segment_of(c, index, nullptr).size_bytes()),
        buffer_(storage.empty() ? layout.parameter_count : 0),
        parameters_(storage.empty() ? buffer_.span() : storage),
        gradient_(layout.parameter_count) {}

  // The parameters must have their first values. `restarts` counts the processes that died in this worker's place.
  void start_learner(const RunConfiguration& c, const NetworkLayout& layout, std::uint32_t restarts = 0,
                     const SharedParameters* shared = nullptr, std::unique_ptr<StatisticsPool> pool = nullptr) {
    statistics_pool_ = std::move(pool);
    LearnerPlan plan = plan_of_segments(c, index_, restarts);
    plan.asynchronous_learners = c.workers;
    plan.statistics_pool = statistics_pool_.get();
    if (statistics_pool_ != nullptr) plan.own_statistics = true;
    learner_ = make_learner(rule_of_part(c.rule, c.workers), layout, plan, {parameters_, {gradient_.span()}, shared});
  }

  // A derived class that owns the worker's link calls this in its destructor, because the link must outlive the worker.
  void destroy_worker() { worker_.reset(); }

 private:
  int index_;
  std::unique_ptr<Actor> actor_;
  AlignedBuffer<std::byte> blocks_;
  AlignedBuffer<float> buffer_;
  std::span<float> parameters_;
  AlignedBuffer<float> gradient_;
  std::unique_ptr<StatisticsPool> statistics_pool_;
  std::unique_ptr<Learner> learner_;
  std::unique_ptr<AsyncWorker> worker_;
};

}  // namespace prl
