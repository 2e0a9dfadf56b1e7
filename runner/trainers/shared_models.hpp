// The ways in which asynchronous learners share a model in one machine's memory. The headers of their workers, in
// parallel/schedule, have the equations and sources.
#pragma once

#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "parallel/agree/server/merging_server.hpp"
#include "parallel/agree/server/unmerged_learning.hpp"
#include "parallel/schedule/hogwild_worker.hpp"
#include "parallel/schedule/pair_worker.hpp"
#include "parallel/schedule/server_worker.hpp"
#include "runner/trainers/async_learner.hpp"

namespace prl {

// A worker's end of a server or of gossip, which must outlive the worker. Hogwild needs none.
using ModelLink = std::unique_ptr<ParameterSync<float>>;

struct SharedModel {
  virtual ~SharedModel() = default;
  // Gives `local` this method's loop. A learner that `stands_in` replaces one that died after the run began.
  virtual ModelLink join(const RunConfiguration& c, AsyncLearner& local, bool stands_in, Waiter waiter) = 0;
  virtual void store(std::span<const float> from) = 0;
  // Copies the central parameters. Gossip has none and leaves `to` as it is.
  virtual void load(std::span<float> /*to*/, const Waiter& /*waiter*/) {}
  // Gossip writes the average of the resting workers' copies, and returns their disagreement.
  virtual double average(std::span<float> /*to*/, UnmeasuredRange /*unmeasured*/) { return 0.0; }
  // A server that takes parameters adds to `to` what the resting workers have not yet merged.
  virtual void add_unmerged(const RunConfiguration& /*c*/, const SegmentTickets& /*tickets*/, std::span<float> /*to*/) {
  }
  // A model may hold a worker's local parameters, or parameters that the worker's optimiser steps in their place.
  virtual std::span<float> storage_of(int /*worker*/) { return {}; }
  virtual const SharedParameters* shared_by(int /*worker*/) { return nullptr; }
  // After a worker's death, recover() repairs what needs no waiting, and the worker's replacement repairs the rest.
  virtual void recover(int /*worker*/) {}
  virtual void finish_recovery(int /*worker*/, const Waiter& /*waiter*/) {}
  virtual long updates_lost() const { return 0; }
  // Adds what a checkpoint holds beside the parameters. `learner` is worker 0's.
  virtual void add_state(RunState& /*state*/, Learner& /*learner*/) {}
};

// Hogwild: every worker steps the shared parameters by its gradients, without a lock.
struct HogwildModel : SharedModel {
  HogwildModel(const RunConfiguration& c, std::size_t count, const ExchangeGate& gate)
      : parameters(c.workers, count, c.averages) {
    parameters.follow(gate);
    HogwildState resumed = parameters.snapshot();
    RunState state;
    resumed.add_state(state);
    restore_state(c, state);
    parameters.restore(resumed);
  }
  ModelLink join(const RunConfiguration& c, AsyncLearner& local, bool /*stands_in*/, Waiter waiter) override {
    RunState state;
    local.learner().add_state(state);
    restore_state(c, state);
    local.learner().lose_steps(0, c.environments / c.workers);
    local.make_worker<HogwildWorker>(c, parameters, c.solved_return, lock_waiter(waiter));
    return nullptr;
  }
  virtual std::optional<Waiter> lock_waiter(const Waiter& /*waiter*/) const { return std::nullopt; }
  void store(std::span<const float> from) override { parameters.store(from); }
  void load(std::span<float> to, const Waiter& /*waiter*/) override { parameters.load(to); }
  const SharedParameters* shared_by(int worker) override { return &parameters.shared(worker); }
  void recover(int worker) override { parameters.recover(worker); }
  long updates_lost() const override { return static_cast<long>(parameters.pushes_lost()); }
  void add_state(RunState& state, Learner& learner) override {
    checkpointed = parameters.snapshot();
    checkpointed.add_state(state);
    learner.add_state(state);
  }

  HogwildParameters parameters;
  HogwildState checkpointed;  // RunState points into this copy.
};

// A server that takes gradients (Gorila) is Hogwild with a lock around every copy and every step.
struct GradientServerModel final : HogwildModel {
  using HogwildModel::HogwildModel;
  std::optional<Waiter> lock_waiter(const Waiter& waiter) const override { return waiter; }
  void load(std::span<float> to, const Waiter& waiter) override {
    const SharedLockHold held(parameters.lock(), waiter);
    parameters.load(to);
  }
};

// A server that takes parameters: workers learn on their own and merge the result into the server's.
struct MergingServerModel final : SharedModel {
  MergingServerModel(const RunConfiguration& c, std::size_t count, int pieces, SharedRegion& region)
      : server(region, count, pieces, c.workers), merging{c.merge_rate_or_mean(), c.refresh_after_merge} {}
  ModelLink join(const RunConfiguration& c, AsyncLearner& local, bool /*stands_in*/, Waiter waiter) override {
    auto link = std::make_unique<MergingMember<float>>(server, merging, std::move(waiter), local.index());
    local.make_worker<ServerWorker>(c, *link, c.agree_every, c.solved_return);
    return link;
  }
  void store(std::span<const float> from) override { server.store(from, waiter_for(1)); }
  void load(std::span<float> to, const Waiter& waiter) override { server.load(to, waiter); }
  void add_unmerged(const RunConfiguration& c, const SegmentTickets& tickets, std::span<float> to) override {
    std::vector<LocalParameters> workers;
    workers.reserve(static_cast<std::size_t>(c.workers));
    for (int worker = 0; worker < evaluated_workers(c); ++worker) {
      workers.push_back({server.own(worker).data(), tickets.finished_by(worker)});
    }
    include_unmerged(workers, c.agree_every, to);
  }
  std::span<float> storage_of(int worker) override { return server.own(worker); }
  void finish_recovery(int worker, const Waiter& waiter) override { server.recover(worker, merging.rate, waiter); }

  ServedParameters<float> server;
  MergeSetting merging;
};

// Gossip (AD-PSGD): workers learn on their own and average their copies in pairs.
struct GossipModel final : SharedModel {
  GossipModel(const RunConfiguration& c, std::size_t count, int pieces, SharedRegion& region)
      : copies(region, c.workers, count, pieces) {}
  ModelLink join(const RunConfiguration& c, AsyncLearner& local, bool stands_in, Waiter waiter) override {
    auto link = std::make_unique<PairAveraging<float>>(copies, c.graph, local.index(), local.own(), c.seed, waiter);
    // A replacement has learned nothing yet, so publishing takes its copy as the others have left it.
    if (stands_in) link->publish(local.parameters());
    local.make_worker<PairWorker>(c, *link, c.agree_every, c.solved_return);
    return link;
  }
  void store(std::span<const float> from) override { copies.store(from); }
  double average(std::span<float> to, UnmeasuredRange unmeasured) override {
    std::vector<const float*> all;
    all.reserve(static_cast<std::size_t>(copies.members()));
    for (int member = 0; member < copies.members(); ++member) all.push_back(copies.copy(member).data());
    return average_copies<float>(all, to, unmeasured);
  }
  void recover(int worker) override { copies.recover(worker); }

  GossipBoard<float> copies;
};

}  // namespace prl
