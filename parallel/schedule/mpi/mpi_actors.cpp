#include "parallel/schedule/mpi/mpi_actors.hpp"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "core/rollouts/successor_steps.hpp"
#include "core/stepping/step_cost.hpp"
#include "parallel/collect/collector.hpp"
#include "parallel/transport/core_share.hpp"

namespace prl {
namespace {

constexpr int kLearners = 1;

// Ends a wait without an error.
struct Stopped {};

const CollectionPlan& checked(const CollectionPlan& plan, const MpiSession& session) {
  check_mpi_plan(plan, session, kLearners);
  return plan;
}

template <typename T>
std::span<const T> one(const T& value) {
  return {&value, 1};
}

}  // namespace

MpiActors::MpiActors(const CollectionPlan& plan, int queue_depth, MpiSession& session, Unmanned)
    : plan_(checked_free_plan(plan, queue_depth)),
      session_(session),
      region_("parameters and trajectories",
              ParameterVersions::bytes_for(plan.workers, plan.parameter_count, versions_kept(plan, queue_depth)) +
                  TrajectoryQueues::bytes_for(plan.workers, queue_depth, free_segment_bytes(plan))),
      versions_(region_, plan.workers, plan.parameter_count, versions_kept(plan, queue_depth)),
      queues_(region_, plan.workers, queue_depth, free_segment_bytes(plan), plan.order, plan.min_share),
      account_(plan, queues_, versions_, [&session] { session.ring(session.rank()); }),
      links_(static_cast<std::size_t>(plan.workers)) {}

MpiActors::MpiActors(const CollectionPlan& plan, int queue_depth, MpiSession& session)
    : MpiActors(checked(plan, session), queue_depth, session, Unmanned{}) {
  for (int actor = 0; actor < plan.workers; ++actor) {
    links_[static_cast<std::size_t>(actor)] =
        std::make_unique<MpiActorLink>(plan_, actor, MpiPeer{session.communicator(), actor + kLearners},
                                       LinkBuffers::kInPlace, false, versions_, queues_);
  }
  courier_ = std::thread([this] { carry(); });
}

MpiActors::MpiActors(const CollectionPlan& plan, int queue_depth, MpiSession& session,
                     std::unique_ptr<MpiSpawner> spawner, TextHandler handle_text)
    : MpiActors(plan, queue_depth, session, Unmanned{}) {
  check_mpi_messages(plan);
  places_ =
      std::make_unique<MpiActorPlaces>(plan_, std::move(spawner), session, versions_, queues_, std::move(handle_text));
  courier_ = std::thread([this] { carry(); });
}

MpiActors::~MpiActors() {
  session_.stop().store(true);
  ending_.store(true);
  session_.ring(session_.rank());
  courier_.join();
  session_.stop().store(false);
}

void MpiActors::publish(std::span<const float> parameters) {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  versions_.publish(parameters);
  ledger().add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  if (begun_.load(std::memory_order_relaxed)) return;
  begun_.store(true);
  session_.ring(session_.rank());
}

void MpiActors::open_until(std::uint64_t segments) {
  queues_.permit_all(segments);
  session_.ring(session_.rank());
}

Waiter MpiActors::learner_waiter(const std::atomic<bool>& stop) const {
  // The courier may work at the same time, too.
  return waiter_for(plan_.workers + 2, [this, &stop] {
    if (stop.load() || given_up_.load()) throw Stopped{};
    if (failed_.load()) std::rethrow_exception(failure_);
  });
}

void MpiActors::await_start(const std::atomic<bool>& stop) {
  try {
    rest_.wait([this] { return started_.load(); }, learner_waiter(stop));
  } catch (const Stopped&) {
  }
}

void MpiActors::pause(const std::atomic<bool>& stop) {
  paused_at_seconds_.store(monotonic_seconds());
  resting_.store(false);
  paused_.store(true);
  session_.ring(session_.rank());
  try {
    rest_.wait([this] { return resting_.load(); }, learner_waiter(stop));
  } catch (const Stopped&) {
  }
}

bool MpiActors::take(const std::atomic<bool>& stop, Arrival& arrival) {
  if (paused_.load(std::memory_order_relaxed)) {
    paused_.store(false);
    session_.ring(session_.rank());
  }
  try {
    account_.take(queues_, learner_waiter(stop), charge_.load(std::memory_order_relaxed), arrival);
  } catch (const Stopped&) {
  }
  if (stop.load() || given_up_.load()) {
    // At once: mpirun gives the ranks a second to leave.
    session_.stop().store(true);
    return false;
  }
  account_.count(versions_.published(), arrival);
  for (int message = 0; message < 2; ++message) ledger().add_message(Purpose::kControl, sizeof(RoundHeader));
  return true;
}

void MpiActors::release(const Arrival& arrival) {
  account_.release(queues_, arrival.taken);
  session_.ring(session_.rank());
}

void MpiActors::carry() {
  take_role(ThreadRole::kProgress);
  leave_core_share();
  try {
    while (!all_ended()) {
      session_.waiting().until([this] { return look() || all_ended(); });
    }
  } catch (...) {
    failure_ = std::current_exception();
    failed_.store(true);
  }
}

bool MpiActors::all_ended() const {
  if (places_ == nullptr) return std::ranges::all_of(links_, [](const auto& link) { return link->ended(); });
  if (!ending_.load() || places_->starting()) return false;
  // A spawned actor loses its link when it exits. Leaving before that would end it while it closes its environments.
  return std::ranges::all_of(links_, [](const auto& link) { return link == nullptr; });
}

bool MpiActors::have_started() const {
  const auto is_ready = [](const auto& link) { return link != nullptr && !link->starting(); };
  return places_ == nullptr ? std::ranges::all_of(links_, is_ready) : std::ranges::any_of(links_, is_ready);
}

bool MpiActors::any_acting() const {
  return std::any_of(links_.begin(), links_.end(), [](const auto& link) { return link != nullptr && link->acting(); });
}

bool MpiActors::look() {
  const double start_seconds = monotonic_seconds();
  const bool paused = paused_.load();
  bool moved = places_ != nullptr && places_->tend(links_, ending_.load());
  for (const auto& link : links_) {
    if (link == nullptr) continue;
    if (paused) link->note_pause(paused_at_seconds_.load());
    const bool taken = link->take_messages();
    if (link->given_up()) given_up_.store(true);
    const bool permitted = !ending_.load() && !paused && begun_.load() && link->send_permit(charge_.load());
    if (permitted && places_ != nullptr) places_->count_begun();
    if (!taken && !permitted && !(ending_.load() && link->send_end())) continue;
    moved = true;
    // Once the weights have left or the trajectories are there, a sleeping sender or receiver may have to finish its part.
    ring(session_, link->peer());
  }
  if (!started_.load() && have_started()) {
    started_.store(true);
    rest_.ring();
  }
  if (paused && !resting_.load() && !any_acting()) {
    resting_.store(true);
    rest_.ring();
  }
  // Only a look that has moved something was a transfer.
  if (moved) reassign_last(TimePart::kTransfer, monotonic_seconds() - start_seconds);
  return moved;
}

std::optional<FaultCounts> MpiActors::faults() const {
  if (places_ == nullptr) return std::nullopt;
  return places_->counts();
}

namespace {

// What a process that a learner has started is called from its first permit on: it has joined.
constexpr const char* kJoinedName = "prl-actor";

struct ActorPost {
  int actor = 0;
  MpiPeer learner;
  std::uint32_t start = 0;  // the how many-th in its place
};

void act_at(const ActorPost& post, const CollectionPlan& plan, const ActorFactory& make_actor,
            const MpiSession& session, const std::atomic<bool>& stop) {
  const EnvironmentRange range = environments_of(post.actor, plan.workers, plan.environments);
  AlignedBuffer<float> parameters(plan.parameter_count);
  AlignedBuffer<std::byte> blocks(free_segment_bytes(plan));
  const SegmentView part(plan.layout, blocks.data(), range.first, range.count);
  const std::unique_ptr<Actor> environments = make_actor(range.first, range.count);
  if (post.start > 0) environments->start_anew(first_step_of_start(post.start));
  slow_down_this_thread(plan.slowness_of(post.actor));
  take_role(ThreadRole::kActor);
  const MPI_Request ready = post_send(post.learner, kHeaderTag, std::span<const std::byte>());
  ring(session, post.learner);
  finish(session, ready);
  bool joined = post.learner.communicator == session.communicator();
  while (true) {
    ActorPermit permit;
    receive(session, post.learner, kHeaderTag, std::span(&permit, 1));
    if (permit.command == RoundCommand::kEnd) return;
    if (!std::exchange(joined, true)) prctl(PR_SET_NAME, kJoinedName);
    const double arrival_seconds = monotonic_seconds();
    const PartScope transfer(TimePart::kTransfer);
    if (permit.weights_follow) receive(session, post.learner, kWeightsTag, parameters.span());
    environments->charge_step_cost(permit.charged);
    environments->pass_to_round(permit.round);
    const double start_seconds = monotonic_seconds();
    const bool complete = environments->collect(parameters.data(), part, stop);
    const RoundHeader answer{RoundCommand::kCollect, static_cast<std::uint16_t>(complete ? 1 : 0),
                             static_cast<float>(start_seconds - arrival_seconds), monotonic_seconds() - start_seconds};
    // They leave before the next segment begins, which costs the wire's time: the courier takes them at once.
    MPI_Request sends[] = {post_send(post.learner, kHeaderTag, one(answer)),
                           post_send(post.learner, kTrajectoriesTag, std::span<const std::byte>(blocks.span()))};
    ring(session, post.learner);
    finish_all(session, sends, [] {});
  }
}

}  // namespace

void serve_mpi_learner(const CollectionPlan& plan, const ActorFactory& make_actor, MpiSession& session) {
  check_mpi_plan(plan, session, kLearners);
  const ActorPost post{session.rank() - kLearners, {session.communicator(), 0}};
  act_at(post, plan, make_actor, session, session.stop());
}

void serve_starting_learner(const CollectionPlan& plan, const ActorFactory& make_actor, const SpawnedPlace& place,
                            const std::function<void(const LifelineCall&)>& connected) {
  LifelineCaller caller = place.caller;
  caller.process = static_cast<std::uint32_t>(getpid());
  LifelineCall line(place.address, caller);
  if (connected) connected(line);
  const auto actor = static_cast<int>(caller.place);
  MpiSession session(JobBeside{actor + kLearners, plan.workers + kLearners});
  if (!line.local()) leave_core_share();
  MPI_Comm learner = MPI_COMM_NULL;
  check_mpi(MPI_Comm_get_parent(&learner), "find the learner");
  if (learner == MPI_COMM_NULL || actor >= plan.workers) {
    throw std::runtime_error("this actor has no learner: only a run with --spawn-actors can start an actor");
  }
  check_mpi(MPI_Comm_set_errhandler(learner, MPI_ERRORS_RETURN), "set an error handler");
  act_at({actor, {learner, 0}, caller.start}, plan, make_actor, session, line.told_to_stop());
  line.expect_end();
}

}  // namespace prl
