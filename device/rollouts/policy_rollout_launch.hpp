// The memory and the launches of a PolicyRolloutRun, written once for HostPlace and CudaPlace.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>

#include "core/stepping/staggered_resets.hpp"
#include "device/learning/returns.hpp"
#include "device/learning/row_shuffle.hpp"
#include "device/networks/forward_types.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "device/rollouts/rollout_kernels.hpp"
#include "device/stepping/environment_types.hpp"
#include "device/stepping/episode_tally.hpp"

namespace prl {

template <Environment E, typename Forward, typename Place>
class PolicyRolloutLaunch final : public PolicyRolloutRun {
 public:
  template <typename... Arguments>
  PolicyRolloutLaunch(const PolicyRolloutSetting& setting, const NetworkLayout& layout, Arguments... of_place)
      : place_(of_place...),
        shape_(segment_shape<E>(setting)),
        parameters_(layout.parameter_count),
        weights_(kIsWide ? wide_weight_words(rollout_network(layout)) : 0),
        states_(area(setting.environments, E::kStateSize)),
        elapsed_(area(setting.environments, 1)),
        floats_(segment_floats(shape_)),
        ends_(area(setting.environments, setting.steps)),
        episodes_(area(setting.environments, 1), setting.solved_return, setting.stagger_resets) {
    rollout_.environments = {setting.seed, 0, setting.environments, states_.data(), elapsed_.data()};
    rollout_.forward.network = rollout_network(layout);
    rollout_.forward.parameters = parameters_.data();
    if constexpr (kIsWide) rollout_.forward.weights = weights_.data();
    rollout_.out = place_segment(shape_, floats_.data(), ends_.data());
    rollout_.first_step = setting.resumed != nullptr ? setting.resumed->steps : 0;
    place_.template require_shared_memory<WholeSegment<E, Forward>>(rollout_.forward.shared_bytes());
    start_environments(setting);
  }

  bool on_device() const override { return Place::kIsDevice; }
  std::string_view arithmetic() const override { return Forward::kArithmetic; }
  const TimeMajorSegment& resident_segment() const override { return rollout_.out; }

  double collect(const float* parameters) override {
    parameters_.from_host(parameters);
    return collect_resident();
  }

  double collect_resident() override {
    place_.start();
    if constexpr (kIsWide) {
      const WeightPacking packing{rollout_.forward.network, parameters_.data(), weights_.data()};
      place_.for_threads(static_cast<std::int64_t>(wide_weight_words(packing.network)), packing);
    }
    const std::int32_t blocks = covering_blocks(shape_.environments, Forward::kEnvironments);
    place_.for_blocks(blocks, rollout_.forward.shared_bytes(), WholeSegment<E, Forward>{rollout_});
    rollout_.first_step += static_cast<std::uint64_t>(shape_.steps);
    return place_.stop();
  }

  const TimeMajorSegment& segment() override {
    on_host_ = place_segment(shape_, floats_.on_host(), ends_.on_host());
    return on_host_;
  }

  KeptEnvironments environments() const override { return {states_.to_host(), elapsed_.to_host()}; }

  EndedEpisodes ended_episodes(std::span<double> running) override {
    return episodes_.take(place_, rollout_.out, running);
  }

  void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages, float* targets,
                        DeviceStream stream) override {
    place_.for_threads(segment.environments, GeneralisedAdvantages{segment, gamma, lambda, advantages, targets},
                       stream);
  }

  void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios, const VtraceCoefficients& coefficients,
                    float* advantages, float* targets, DeviceStream stream) override {
    place_.for_threads(segment.environments, VtraceReturns{segment, log_ratios, coefficients, advantages, targets},
                       stream);
  }

  void write_shuffled_rows(const EpochPart& part, std::int32_t* rows, DeviceStream stream) override {
    const RowShuffle order(part.seed, part.epoch, static_cast<std::uint32_t>(rollout_.out.rows()));
    place_.for_threads(part.count, ShuffledRows{order, part.first, part.count, rows}, stream);
  }

  SegmentReturns generalised_advantage(float gamma, float lambda) override {
    return with_returns([&](float* advantages, float* targets) {
      write_advantages(rollout_.out, gamma, lambda, advantages, targets, nullptr);
    });
  }

  SegmentReturns vtrace(const float* log_ratios, const VtraceCoefficients& coefficients) override {
    Buffer<float> ratios(rollout_.out.rows());
    ratios.from_host(log_ratios);
    return with_returns([&](float* advantages, float* targets) {
      write_vtrace(rollout_.out, ratios.data(), coefficients, advantages, targets, nullptr);
    });
  }

 private:
  static constexpr bool kIsWide = std::is_same_v<Forward, WideForward>;
  template <typename T>
  using Buffer = typename Place::template Buffer<T>;

  void start_environments(const PolicyRolloutSetting& setting) {
    place_.for_threads(setting.environments, FirstEpisodes<E>{rollout_.environments, rollout_.first_step});
    if (setting.stagger_resets) elapsed_.from_host(stagger_offsets(setting.environments, E::kTimeLimit).data());
    if (setting.resumed == nullptr || setting.resumed->bytes_each == 0) return;
    const KeptEnvironments kept = KeptEnvironments::from(*setting.resumed);
    states_.from_host(kept.states.data());
    elapsed_.from_host(kept.elapsed.data());
  }

  template <typename Launch>
  SegmentReturns with_returns(const Launch& launch) {
    Buffer<float> advantages(rollout_.out.rows());
    Buffer<float> targets(rollout_.out.rows());
    place_.start();
    launch(advantages.data(), targets.data());
    const double seconds = place_.stop();
    return {seconds, advantages.to_host(), targets.to_host()};
  }

  Place place_;
  SegmentShape shape_;
  Buffer<float> parameters_;
  Buffer<HalfPair> weights_;
  Buffer<float> states_;
  Buffer<std::int32_t> elapsed_;
  Buffer<float> floats_;
  Buffer<std::uint8_t> ends_;
  EpisodeTally<Place> episodes_;
  PolicyRollout<E, Forward> rollout_;
  TimeMajorSegment on_host_;
};

// check(shape, state size) is called before anything is allocated.
template <typename Place, typename Check, typename... Arguments>
std::unique_ptr<PolicyRolloutRun> make_policy_rollouts(const PolicyRolloutSetting& setting, const NetworkLayout& layout,
                                                       const Check& check, Arguments... of_place) {
  std::unique_ptr<PolicyRolloutRun> run;
  const bool known = visit_environment(setting.environment, [&](auto type) {
    using E = typename decltype(type)::type;
    check(segment_shape<E>(setting), E::kStateSize);
    visit_forward(rollout_network(layout), [&](auto forward) {
      using Forward = typename decltype(forward)::type;
      run = std::make_unique<PolicyRolloutLaunch<E, Forward, Place>>(setting, layout, of_place...);
    });
  });
  if (!known) {
    throw std::invalid_argument("no environment is called '" + std::string(setting.environment) + "': see prl list");
  }
  return run;
}

}  // namespace prl
