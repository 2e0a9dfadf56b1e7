// A learner and one round collected with the preset's initial policy, from which it learns repeatedly.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "benchmarks/micro/support/collected_round.hpp"
#include "parallel/schedule/own_updates.hpp"

namespace prl {

struct LearnedRound {
  static constexpr std::uint64_t kSeed = 1;

  LearnedRound(PresetNetwork of_preset, int environments)
      : network(std::move(of_preset)),
        round(network, environments, kSeed),
        parameters(network.layout.parameter_count),
        gradient(network.layout.parameter_count),
        learner(make_learner(network.preset.setting, network.layout, round.plan({1, 0, 1}, kSeed),
                             {parameters.span(), {gradient.span()}})) {}

  // Resets the parameters to those that collected the round, and makes the round's updates as a central learner does.
  void once() {
    std::copy(network.parameters.span().begin(), network.parameters.span().end(), parameters.data());
    learner->ingest(round.segment());
    take_own_updates(*learner);
  }

  PresetNetwork network;
  CollectedRound round;
  AlignedBuffer<float> parameters;
  AlignedBuffer<float> gradient;
  std::unique_ptr<Learner> learner;
};

}  // namespace prl
