// The device's form: one launch a segment, or three a step.
#include "device/rollouts/policy_rollout_run.hpp"

#include <cstddef>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>

#include "core/stepping/staggered_resets.hpp"
#include "device/learning/returns.hpp"
#include "device/networks/forward_types.hpp"
#include "device/platform/cuda_block.cuh"
#include "device/platform/cuda_check.cuh"
#include "device/platform/cuda_place.cuh"
#include "device/rollouts/policy_rollout.hpp"
#include "device/rollouts/rollout_memory.hpp"
#include "device/rollouts/stepwise_rollout.hpp"
#include "device/stepping/environment_types.hpp"

namespace prl {
namespace {

template <Environment E>
__global__ void __launch_bounds__(kRolloutThreads) begin_kernel(EnvironmentArrays<E> environments, std::uint64_t step) {
  begin_episode(this_thread(), environments, step);
}

template <Environment E, typename Forward>
__global__ void __launch_bounds__(Forward::kThreads, Forward::kBlocksAtOnce)
    rollout_kernel(const __grid_constant__ PolicyRollout<E, Forward> rollout) {
  extern __shared__ __align__(16) unsigned char shared[];
  CudaBlock<typename PolicyRollout<E, Forward>::Own> block(shared);
  rollout.collect(block);
}

template <Environment E, typename Forward>
__global__ void __launch_bounds__(Forward::kThreads, Forward::kBlocksAtOnce)
    networks_kernel(const __grid_constant__ StepwiseRollout<E, Forward> stepwise) {
  extern __shared__ __align__(16) unsigned char shared[];
  CudaBlock<typename PolicyRollout<E, Forward>::Own> block(shared);
  stepwise.networks(block);
}

template <Environment E, typename Forward>
__global__ void __launch_bounds__(Forward::kEnvironments)
    step_kernel(const __grid_constant__ StepwiseRollout<E, Forward> stepwise, std::int32_t t) {
  typename PolicyRollout<E, Forward>::Own own;
  stepwise.step(this_thread(), t, own);
}

template <Environment E, typename Forward>
__global__ void __launch_bounds__(Forward::kThreads, Forward::kBlocksAtOnce)
    finish_kernel(const __grid_constant__ StepwiseRollout<E, Forward> stepwise, std::int32_t t) {
  extern __shared__ __align__(16) unsigned char shared[];
  CudaBlock<typename PolicyRollout<E, Forward>::Own> block(shared);
  stepwise.finish(block, t);
}

__global__ void __launch_bounds__(WideForward::kThreads)
    pack_kernel(RolloutNetwork network, const float* parameters, HalfPair* packed) {
  pack_wide_weights(this_thread(), network, parameters, packed);
}

__global__ void __launch_bounds__(kRolloutThreads)
    advantage_kernel(TimeMajorSegment segment, float gamma, float lambda, float* advantages, float* returns) {
  device_generalised_advantage(this_thread(), segment, gamma, lambda, advantages, returns);
}

__global__ void __launch_bounds__(kRolloutThreads)
    vtrace_kernel(TimeMajorSegment segment, const float* log_ratios, VtraceCoefficients coefficients, float* targets,
                  float* advantages) {
  device_vtrace(this_thread(), segment, log_ratios, coefficients, targets, advantages);
}

// What stands between the launches of a step.
struct DeviceBetween {
  DeviceBetween() = default;
  DeviceBetween(std::size_t environments, std::size_t head_size)
      : heads(environments * head_size),
        values(environments),
        rewards(environments),
        ends(environments),
        cut(environments) {}
  BetweenLaunches view() const { return {heads.data(), values.data(), rewards.data(), ends.data(), cut.data()}; }

  DeviceBuffer<float> heads, values, rewards;
  DeviceBuffer<std::uint8_t> ends, cut;
};

// The host's copy of a segment.
struct PinnedSegment {
  explicit PinnedSegment(const SegmentShape& shape)
      : floats(segment_floats(shape)),
        ends(static_cast<std::size_t>(shape.steps) * static_cast<std::size_t>(shape.environments)),
        view(place_segment(shape, floats.data(), ends.data())) {}

  PinnedBuffer<float> floats;
  PinnedBuffer<std::uint8_t> ends;
  TimeMajorSegment view;
};

template <Environment E, typename Forward>
class DeviceRun final : public PolicyRolloutRun {
 public:
  using Rollout = PolicyRollout<E, Forward>;

  DeviceRun(const PolicyRolloutSetting& setting, const NetworkLayout& layout)
      : launches_(setting.launches),
        solved_return_(setting.solved_return),
        staggered_(setting.stagger_resets),
        parameters_(layout.parameter_count),
        states_(static_cast<std::size_t>(setting.environments) * E::kStateSize),
        elapsed_(static_cast<std::size_t>(setting.environments)),
        floats_(segment_floats(segment_shape<E>(setting))),
        ends_(static_cast<std::size_t>(setting.steps) * static_cast<std::size_t>(setting.environments)),
        shape_(segment_shape<E>(setting)) {
    rollout_.environments = {setting.seed, 0, setting.environments, states_.data(), elapsed_.data()};
    rollout_.forward.network = rollout_network(layout);
    rollout_.forward.parameters = parameters_.data();
    rollout_.out = place_segment(segment_shape<E>(setting), floats_.data(), ends_.data());
    if constexpr (std::is_same_v<Forward, WideForward>) {
      weights_ = DeviceBuffer<HalfPair>(wide_weight_words(rollout_.forward.network));
      rollout_.forward.weights = weights_.data();
    }
    if (launches_ == RolloutLaunches::kEachStep) {
      between_ = DeviceBetween(static_cast<std::size_t>(setting.environments), Rollout::kHeadSize);
    }
    ask_for_shared_memory(rollout_kernel<E, Forward>, rollout_.forward.shared_bytes());
    ask_for_shared_memory(networks_kernel<E, Forward>, rollout_.forward.shared_bytes());
    ask_for_shared_memory(finish_kernel<E, Forward>, rollout_.forward.shared_bytes());
    rollout_.first_step = setting.resumed != nullptr ? setting.resumed->steps : 0;
    timer_.start();
    begin_kernel<E><<<row_blocks(), kRolloutThreads>>>(rollout_.environments, rollout_.first_step);
    (void)timer_.stop();
    if (staggered_) elapsed_.copy_from(stagger_offsets(setting.environments, E::kTimeLimit).data());
    if (setting.resumed == nullptr || setting.resumed->bytes_each == 0) return;
    const KeptEnvironments kept = KeptEnvironments::from(*setting.resumed);
    states_.copy_from(kept.states.data());
    elapsed_.copy_from(kept.elapsed.data());
  }

  bool on_device() const override { return true; }
  std::string_view arithmetic() const override { return Forward::kArithmetic; }

  float* resident_parameters() override { return parameters_.data(); }
  const TimeMajorSegment& resident_segment() const override { return rollout_.out; }

  double collect(const float* parameters) override {
    parameters_.copy_from(parameters);
    return collect_resident();
  }

  double collect_resident() override {
    timer_.start();
    if constexpr (std::is_same_v<Forward, WideForward>) {
      const auto words = static_cast<std::int64_t>(weights_.size());
      pack_kernel<<<covering_blocks(words, Forward::kThreads), Forward::kThreads>>>(
          rollout_.forward.network, parameters_.data(), weights_.data());
    }
    if (launches_ == RolloutLaunches::kWholeSegment) {
      rollout_kernel<E, Forward><<<blocks(), Forward::kThreads, rollout_.forward.shared_bytes()>>>(rollout_);
    } else {
      collect_by_steps();
    }
    rollout_.first_step += static_cast<std::uint64_t>(rollout_.out.steps);
    return timer_.stop();
  }

  const TimeMajorSegment& segment() override {
    if (!on_host_) on_host_.emplace(shape_);
    floats_.copy_to(on_host_->floats.data());
    ends_.copy_to(on_host_->ends.data());
    return on_host_->view;
  }

  KeptEnvironments environments() const override {
    KeptEnvironments kept{std::vector<float>(states_.size()), std::vector<std::int32_t>(elapsed_.size())};
    states_.copy_to(kept.states.data());
    elapsed_.copy_to(kept.elapsed.data());
    return kept;
  }

  EndedEpisodes ended_episodes() override {
    if (!episodes_) episodes_.emplace(static_cast<std::size_t>(shape_.environments), solved_return_, staggered_);
    episodes_->take(place_, rollout_.out);
    check_cuda(cudaGetLastError(), "launching a kernel");
    return episodes_->ended();
  }

  void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages,
                        float* targets) override {
    advantage_kernel<<<row_blocks(), kRolloutThreads>>>(segment, gamma, lambda, advantages, targets);
    check_cuda(cudaGetLastError(), "launching a kernel");
  }

  void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios, const VtraceCoefficients& coefficients,
                    float* advantages, float* targets) override {
    vtrace_kernel<<<row_blocks(), kRolloutThreads>>>(segment, log_ratios, coefficients, targets, advantages);
    check_cuda(cudaGetLastError(), "launching a kernel");
  }

  SegmentReturns generalised_advantage(float gamma, float lambda) override {
    return with_returns(
        [&](float* advantages, float* targets) { write_advantages(rollout_.out, gamma, lambda, advantages, targets); });
  }

  SegmentReturns vtrace(const float* log_ratios, const VtraceCoefficients& coefficients) override {
    const DeviceBuffer<float> ratios(rollout_.out.rows());
    ratios.copy_from(log_ratios);
    return with_returns([&](float* advantages, float* targets) {
      write_vtrace(rollout_.out, ratios.data(), coefficients, advantages, targets);
    });
  }

 private:
  std::int32_t blocks() const { return covering_blocks(rollout_.environments.count, Forward::kEnvironments); }
  // Of kernels that have a thread an environment and no networks.
  std::int32_t row_blocks() const { return covering_blocks(rollout_.environments.count, kRolloutThreads); }

  void collect_by_steps() const {
    const StepwiseRollout<E, Forward> stepwise{rollout_, between_.view()};
    const std::size_t shared_bytes = rollout_.forward.shared_bytes();
    for (std::int32_t t = 0; t < rollout_.out.steps; ++t) {
      networks_kernel<E, Forward><<<blocks(), Forward::kThreads, shared_bytes>>>(stepwise);
      step_kernel<E, Forward><<<blocks(), Forward::kEnvironments>>>(stepwise, t);
      finish_kernel<E, Forward><<<blocks(), Forward::kThreads, shared_bytes>>>(stepwise, t);
    }
  }

  template <typename Launch>
  SegmentReturns with_returns(const Launch& launch) const {
    const std::size_t rows = rollout_.out.rows();
    const DeviceBuffer<float> advantages(rows), targets(rows);
    timer_.start();
    launch(advantages.data(), targets.data());
    SegmentReturns out{timer_.stop(), std::vector<float>(rows), std::vector<float>(rows)};
    advantages.copy_to(out.advantages.data());
    targets.copy_to(out.targets.data());
    return out;
  }

  RolloutLaunches launches_;
  std::optional<double> solved_return_;
  bool staggered_;
  CudaPlace place_;
  DeviceBuffer<float> parameters_;
  DeviceBuffer<HalfPair> weights_;
  DeviceBetween between_;
  DeviceBuffer<float> states_;
  DeviceBuffer<std::int32_t> elapsed_;
  DeviceBuffer<float> floats_;
  DeviceBuffer<std::uint8_t> ends_;
  SegmentShape shape_;
  std::optional<PinnedSegment> on_host_;             // from the first time on that the host asks for a segment
  std::optional<EpisodeTally<CudaPlace>> episodes_;  // from the first time on that they are asked for
  Rollout rollout_;
  DeviceTimer timer_;
};

}  // namespace

std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_device(const PolicyRolloutSetting& setting,
                                                            const NetworkLayout& layout) {
  const RolloutNetwork network = rollout_network(layout);
  const CudaDeviceAnswer answer = find_cuda_device();
  if (!answer.device) throw DeviceError(answer.reason);
  const std::size_t network_bytes =
      layout.parameter_count * sizeof(float) + wide_weight_words(network) * sizeof(HalfPair);
  std::unique_ptr<PolicyRolloutRun> run;
  const bool known = visit_environment(setting.environment, [&](auto type) {
    using E = typename decltype(type)::type;
    require_rollout_memory(setting,
                           rollout_bytes_per_environment(segment_shape<E>(setting), setting.launches, E::kStateSize,
                                                         layout.spec.head_size),
                           network_bytes, answer.device->free_bytes);
    visit_forward(network, [&](auto forward) {
      run = std::make_unique<DeviceRun<E, typename decltype(forward)::type>>(setting, layout);
    });
  });
  if (!known) {
    throw std::invalid_argument("no environment is called '" + std::string(setting.environment) + "': see prl list");
  }
  return run;
}

}  // namespace prl
