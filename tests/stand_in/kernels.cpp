// The stand-in for the .cu files of device/. It reports the stand-in driver's first GPU and runs the kernels' host forms.
#include <utility>

#include "device/learning/ppo_gradient_run.hpp"
#include "device/learning/table_training_run.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/platform/cuda_driver.hpp"
#include "device/platform/device_memory.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "device/rollouts/rollout_memory.hpp"
#include "tests/stand_in/driver.hpp"

namespace prl {
namespace {

using stand_in::device_address;
using stand_in::host_address;

CudaDevice require_device() {
  const CudaDeviceAnswer answer = find_cuda_device();
  if (!answer.device) throw DeviceError(answer.reason);
  return *answer.device;
}

template <typename Translate>
TimeMajorSegment translated(TimeMajorSegment segment, const Translate& translate) {
  for (float** field : {&segment.observations, &segment.actions, &segment.log_probs, &segment.values, &segment.rewards,
                        &segment.bootstrap, &segment.cut_observations}) {
    *field = translate(*field);
  }
  segment.ends = translate(segment.ends);
  return segment;
}

TimeMajorSegment on_host(const TimeMajorSegment& segment) {
  return translated(segment, [](auto* address) { return host_address(address); });
}

void launch(DeviceStream stream, const std::function<void()>& kernel) {
  stand_in::launch(reinterpret_cast<std::intptr_t>(stream), kernel);
}

// The host's rollouts, with a device's addresses wherever the interface has resident memory.
class StandInRollouts final : public PolicyRolloutRun {
 public:
  explicit StandInRollouts(std::unique_ptr<PolicyRolloutRun> host)
      : host_(std::move(host)),
        resident_(translated(host_->resident_segment(), [](auto* address) { return device_address(address); })) {
    memory_of_kernels().allocate(segment_bytes(resident_));
  }
  ~StandInRollouts() override { memory_of_kernels().release(segment_bytes(resident_)); }

  bool on_device() const override { return true; }
  const TimeMajorSegment& resident_segment() const override { return resident_; }

  void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages, float* targets,
                        DeviceStream stream) override {
    launch(stream, [=, this] {
      host_->write_advantages(on_host(segment), gamma, lambda, host_address(advantages), host_address(targets),
                              nullptr);
    });
  }
  void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios, const VtraceCoefficients& coefficients,
                    float* advantages, float* targets, DeviceStream stream) override {
    launch(stream, [=, this] {
      host_->write_vtrace(on_host(segment), host_address(log_ratios), coefficients, host_address(advantages),
                          host_address(targets), nullptr);
    });
  }
  void write_shuffled_rows(const EpochPart& part, std::int32_t* rows, DeviceStream stream) override {
    launch(stream, [=, this] { host_->write_shuffled_rows(part, host_address(rows), nullptr); });
  }

  std::string_view arithmetic() const override { return host_->arithmetic(); }
  double collect(const float* parameters) override { return host_->collect(parameters); }
  double collect_resident() override { return host_->collect_resident(); }
  const TimeMajorSegment& segment() override { return host_->segment(); }
  KeptEnvironments environments() const override { return host_->environments(); }
  EndedEpisodes ended_episodes(std::span<double> running) override { return host_->ended_episodes(running); }
  SegmentReturns generalised_advantage(float gamma, float lambda) override {
    return host_->generalised_advantage(gamma, lambda);
  }
  SegmentReturns vtrace(const float* log_ratios, const VtraceCoefficients& coefficients) override {
    return host_->vtrace(log_ratios, coefficients);
  }

 private:
  std::unique_ptr<PolicyRolloutRun> host_;
  TimeMajorSegment resident_;
};

class StandInGradient final : public FusedPpoGradient {
 public:
  explicit StandInGradient(std::unique_ptr<FusedPpoGradient> host) : host_(std::move(host)) {}

  std::int32_t partial_sums(std::int32_t size) const override { return host_->partial_sums(size); }

  void launch(const FusedMinibatch& minibatch, DeviceStream stream) override {
    const FusedMinibatch readable{.segment = on_host(minibatch.segment),
                                  .returns = host_address(minibatch.returns),
                                  .size = minibatch.size,
                                  .rows = host_address(minibatch.rows),
                                  .advantages = host_address(minibatch.advantages),
                                  .parameters = host_address(minibatch.parameters),
                                  .clip = host_address(minibatch.clip),
                                  .partial_gradients = host_address(minibatch.partial_gradients),
                                  .terms = host_address(minibatch.terms)};
    prl::launch(stream, [this, readable] { host_->launch(readable, nullptr); });
  }

 private:
  std::unique_ptr<FusedPpoGradient> host_;
};

}  // namespace

std::string_view cuda_toolkit_version() { return "12.0-stand-in"; }

CudaDeviceAnswer find_cuda_device() {
  const CudaDriver driver = ask_cuda_driver();
  if (driver.gpus.empty()) return {std::nullopt, "no CUDA device: " + driver.reason};
  const VisibleGpu& gpu = driver.gpus.front();
  return {CudaDevice{.name = gpu.name,
                     .driver = driver.version,
                     .capability = gpu.capability,
                     .multiprocessors = 1,
                     .memory_bytes = gpu.memory_bytes,
                     .free_bytes = gpu.memory_bytes,
                     .multiprocessor_shared_bytes = std::size_t{64} << 10U},
          ""};
}

std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_device(const PolicyRolloutSetting& setting,
                                                            const NetworkLayout& layout) {
  const NetworkSpec& spec = layout.spec;
  const SegmentShape shape{setting.steps, 1, spec.observation_size, spec.action_size(), setting.cut_observations};
  const std::size_t bytes_each = rollout_bytes_per_environment(shape, 0);
  require_rollout_memory(setting, bytes_each, 0, require_device().free_bytes);
  return std::make_unique<StandInRollouts>(policy_rollouts_on_host(setting, layout));
}

std::unique_ptr<FusedPpoGradient> ppo_gradient_on_device(std::string_view environment, const NetworkLayout& layout,
                                                         const PpoLossSetting& loss) {
  require_device();
  return std::make_unique<StandInGradient>(ppo_gradient_on_host(environment, layout, loss));
}

std::unique_ptr<TableTrainingRun> table_training_on_device(const TransitionTable& table,
                                                           const TableTrainingSetting& setting,
                                                           std::span<const TabularTransition> pool) {
  require_device();
  return table_training_on_host(table, setting, pool);
}

}  // namespace prl
