// The Learner whose parameters, optimiser and samples stay on a GPU, for PPO, A2C, V-trace, SAC and DQN.
//
// Its samples are rollouts (gpu_rollout_learner.hpp) or a replay (gpu_replay_learner.hpp), and each algorithm adds its
// gradient. The updates are CUDA graphs (replayed_work.hpp), which the host launches without waiting. It waits once a
// round, for the new parameters. The equations are those of the CPU's learners, and results differ by rounding.
//
// A checkpoint has the items of the CPU's learner. The state goes to the device with the first update, so a checkpoint
// must have been restored by then, and it comes back whenever add_state() is called.
#pragma once

#include <torch/torch.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "algorithms/tensor/gpu_learner_factory.hpp"
#include "algorithms/tensor/gpu_queue.hpp"
#include "algorithms/tensor/replayed_work.hpp"
#include "algorithms/tensor/tensor_optimiser.hpp"

namespace prl {

class GpuLearner : public Learner {
 public:
  std::span<float> parameters() final { return storage_.parameters; }
  std::span<double> joint_statistics() final { return {}; }
  void ingest(const SegmentView& segment) final;
  // Launches the whole update, and with it some of the next ones.
  void compute_gradient(int update, int shard) final;
  std::span<float> gradient(int /*shard*/) final { return storage_.gradients.front(); }
  void apply_gradient(ParameterRange /*range*/, std::span<const float> /*gradient*/, double /*square_sum*/) final {}
  void finish_update() final;
  void add_state(RunState& state) final;
  Diagnostics diagnostics() const final;

 protected:
  // `sums` is the shape of what the updates of a round add up for the diagnostics.
  GpuLearner(const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> queue, const OptimiserSetting& optimiser,
             torch::IntArrayRef sums);

  // The virtual functions are called within queue().run().
  virtual void take(const SegmentView& segment) = 0;
  virtual void launch(int update) = 0;
  virtual void count_update(bool is_last) = 0;
  // Adds the counters, and the host's copies of the kept tensors.
  virtual void add_host_state(RunState& state) = 0;
  virtual Diagnostics diagnostics_of(const torch::Tensor& sums_on_host) const = 0;

  // Makes `tensor` the device's copy of the checkpoint's item `name`.
  void keep(std::string name, torch::Tensor tensor);
  // Sends the parameters and the kept tensors, unless the device has them.
  void load_state();
  // Makes `work` replayable. It may write the parameters, the tensors that are kept so far, the sums, and `others`.
  ReplayedWork replayed(std::string name, std::function<void()> work, NamedTensors others = {}) const;

  GpuQueue& queue() const { return *queue_; }
  const NetworkLayout& layout() const { return layout_; }
  const LearnerPlan& plan() const { return plan_; }
  const torch::Tensor& weights() const { return parameters_; }  // with the statistics of normalisation
  const torch::Tensor& flat_gradient() const { return gradient_; }
  const torch::Tensor& sums() const { return sums_; }
  TensorOptimiser& optimiser() { return optimiser_; }
  bool computes_only_gradient() const { return only_gradient_; }

 private:
  // Calls visit(on the host, on the device) for each kept tensor.
  void for_kept(const std::function<void(const torch::Tensor&, const torch::Tensor&)>& visit);
  void fetch_parameters();

  std::unique_ptr<GpuQueue> queue_;
  NetworkLayout layout_;
  LearnerPlan plan_;
  LearnerStorage storage_;
  bool only_gradient_;
  bool host_has_statistics_;  // of normalisation, in a wrapper
  void (*before_waiting_)();
  torch::Tensor parameters_;
  torch::Tensor gradient_;
  torch::Tensor sums_;
  TensorOptimiser optimiser_;
  NamedTensors kept_;
  GpuQueue::Transfer& download_;
  bool is_loaded_ = false;
  int round_updates_ = 0;  // that are finished
};

// Each is called within run() of the queue, which the learner takes over.
std::unique_ptr<Learner> make_gpu_learner(const PpoSetting&, const GpuLearnerParts&, std::unique_ptr<GpuQueue>);
std::unique_ptr<Learner> make_gpu_learner(const A2cSetting&, const GpuLearnerParts&, std::unique_ptr<GpuQueue>);
std::unique_ptr<Learner> make_gpu_learner(const VtraceSetting&, const GpuLearnerParts&, std::unique_ptr<GpuQueue>);
std::unique_ptr<Learner> make_gpu_learner(const SacSetting&, const GpuLearnerParts&, std::unique_ptr<GpuQueue>);
std::unique_ptr<Learner> make_gpu_learner(const DqnSetting&, const GpuLearnerParts&, std::unique_ptr<GpuQueue>);

}  // namespace prl
