// A learner and one round collected with the preset's initial policy, from which it learns repeatedly.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "benchmarks/loops/collected_round.hpp"
#include "benchmarks/micro/support/own_storage.hpp"
#include "parallel/schedule/own_updates.hpp"

namespace prl {

struct LearnedRound {
  static constexpr std::uint64_t kSeed = 1;

  LearnedRound(PresetNetwork of_preset, int environments, int shards = 1)
      : network(std::move(of_preset)),
        round(network, environments, kSeed),
        storage(shards, network.layout.parameter_count) {
    reset_parameters();
    const LearnerPlan plan = round.plan({shards, 0, shards}, kSeed);
    learner = make_learner(network.preset.setting, network.layout, plan, storage.spans());
  }

  // Returns to the parameters that collected the round.
  void reset_parameters() { std::ranges::copy(network.parameters.span(), storage.parameters.data()); }

  // Makes the round's updates as a central learner does.
  void learn() {
    learner->ingest(round.segment());
    take_own_updates(*learner);
  }

  // An on-policy algorithm must begin each time with the policy that the samples are of.
  void once() {
    reset_parameters();
    learn();
  }

  // The first update alone, of a round that has been ingested.
  void update() {
    const std::span<const float> gradient = learner->gradient(0);
    learner->compute_gradient(0, 0);
    learner->apply_gradient({0, gradient.size()}, gradient, square_sum(gradient));
    learner->finish_update();
  }

  PresetNetwork network;
  CollectedRound round;
  OwnStorage storage;
  std::unique_ptr<Learner> learner;
};

}  // namespace prl
