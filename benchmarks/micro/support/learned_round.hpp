// A learner with one round of its preset's first policy, from which it learns again and again.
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

  // The round's updates as a central learner makes them, from the parameters that it was collected with.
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
