#include "benchmarks/steady/rank_collecting.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/steady/allocation_count.hpp"
#include "parallel/collect/mpi/mpi_collector.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;

// Counts from before its first counted segment until after its last one, and so all that its rank does in between.
class CountedActor final : public Actor {
 public:
  CountedActor(std::unique_ptr<Actor> actor, int rounds) : actor_(std::move(actor)), rounds_(rounds) {}

  bool collect(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) override {
    if (collected_ == 2 * rounds_) count_allocations(true);
    const bool complete = actor_->collect(parameters, out, stop);
    if (++collected_ == 3 * rounds_) count_allocations(false);
    return complete;
  }
  void charge_step_cost(bool charge) override { actor_->charge_step_cost(charge); }
  void start_anew(std::uint64_t step) override { actor_->start_anew(step); }

 private:
  std::unique_ptr<Actor> actor_;
  int rounds_;
  int collected_ = 0;
};

}  // namespace

long allocations_while_collecting(MpiSession& session, Broadcast broadcast, int rounds) {
  constexpr int kEnvironments = 8;
  const PresetNetwork network = make_preset_network("d4", "Pendulum-v1", kSeed);
  const ActorFactory actors = network.environment->actors({network.layout, kSeed, {}, {}});
  const ActorFactory counted = [&](int first, int count) {
    return std::make_unique<CountedActor>(actors(first, count), rounds);
  };
  CollectionPlan plan;
  plan.workers = session.size();
  plan.environments = kEnvironments;
  plan.parameter_count = network.layout.parameter_count;
  plan.layout = {16, network.layout.spec.observation_size, network.layout.spec.action_size()};
  plan.broadcast = broadcast;
  const long before = allocations();
  if (session.rank() > 0) {
    serve_mpi_collector(plan, counted, session);
  } else {
    MpiCollector collector(plan, counted, session);
    std::copy_n(network.parameters.data(), plan.parameter_count, collector.parameters().data());
    for (int round = 0; round < 3 * rounds; ++round) collector.collect(std::atomic<bool>(false));
  }
  return allocations() - before;
}

}  // namespace prl
