#include "parallel/collect/thread_collector.hpp"

#include <algorithm>
#include <future>

#include "core/accounting/time_account.hpp"
#include "core/rollouts/episode_returns.hpp"
#include "core/stepping/step_cost.hpp"
#include "parallel/collect/run_task.hpp"
#include "parallel/collect/taken_steps.hpp"
#include "parallel/transport/core_share.hpp"

namespace prl {
namespace {

const CollectionPlan& checked(const CollectionPlan& plan) {
  check_plan(plan);
  return plan;
}

int parts_of(const CollectionPlan& plan) {
  return plan.grain > 0 ? (plan.environments + plan.grain - 1) / plan.grain : plan.workers;
}

EnvironmentRange range_of_part(const CollectionPlan& plan, int part) {
  if (plan.grain == 0) return environments_of(part, plan.workers, plan.environments);
  const int first = part * plan.grain;
  return {first, std::min(plan.grain, plan.environments - first)};
}

}  // namespace

ThreadCollector::ThreadCollector(const CollectionPlan& plan, const ActorFactory& make_actor)
    : plan_(checked(plan)),
      parameters_(plan.parameter_count),
      blocks_(plan.segment_bytes()),
      segment_(plan.layout, blocks_.data(), 0, plan.environments),
      parts_(static_cast<std::size_t>(parts_of(plan))),
      division_(plan),
      seconds_(static_cast<std::size_t>(plan.workers)),
      steps_(static_cast<std::size_t>(plan.workers)),
      threads_(tbb::global_control::max_allowed_parallelism, static_cast<std::size_t>(plan.workers)),
      arena_(plan.workers, 1) {
  std::vector<std::future<std::unique_ptr<Actor>>> actors;
  const auto start_actors_until = [&](std::size_t end) {
    while (actors.size() < std::min(end, parts_.size())) {
      const EnvironmentRange range = range_of_part(plan, static_cast<int>(actors.size()));
      actors.push_back(std::async(plan.slow_start ? std::launch::async : std::launch::deferred, std::cref(make_actor),
                                  range.first, range.count));
    }
  };
  for (std::size_t p = 0; p < parts_.size(); ++p) {
    Part& part = parts_[p];
    part.range = range_of_part(plan, static_cast<int>(p));
    part.worker = static_cast<int>(p);
    start_actors_until(p + static_cast<std::size_t>(plan.workers));
    part.actor = actors[p].get();
    part.rounds = std::make_unique<CutRounds>(plan.cut_share, plan.workers, plan.layout.steps, left_, *part.actor);
  }
}

ThreadCollector::~ThreadCollector() { leave_core_share(); }

std::span<ThreadCollector::Part> ThreadCollector::parts_of_worker(int worker) {
  const EnvironmentRange own = environments_of(worker, plan_.workers, static_cast<int>(parts_.size()));
  return std::span(parts_).subspan(static_cast<std::size_t>(own.first), static_cast<std::size_t>(own.count));
}

void ThreadCollector::set_workers(int workers) {
  team_.reset();
  plan_.workers = workers;
  seconds_.resize(static_cast<std::size_t>(workers));
  steps_.resize(static_cast<std::size_t>(workers));
  for (int worker = 0; worker < workers; ++worker) {
    for (Part& part : parts_of_worker(worker)) part.worker = worker;
  }
}

void ThreadCollector::replace_actors(int count, const ActorFactory& make_actor, std::uint64_t step) {
  parts_.clear();
  for (int index = 0; index < count; ++index) {
    Part& part = parts_.emplace_back();
    part.range = environments_of(index, count, plan_.environments);
    part.moved = !plan_.layout.whole_episodes;
    // An actor makes its environments again when it takes them over, so one is enough until then.
    part.actor = make_actor(part.range.first, part.moved ? 1 : part.range.count);
    part.actor->start_anew(step);
    part.rounds = std::make_unique<CutRounds>(plan_.cut_share, count, plan_.layout.steps, left_, *part.actor);
  }
}

void ThreadCollector::collect_part(Part& part, const std::atomic<bool>& stop) {
  take_role(ThreadRole::kActor);
  if (plan_.grain > 0) part.worker = tbb::this_task_arena::current_thread_index();
  if (plan_.working_together() > 1) keep_to_core_share(plan_.core_share_of(part.worker), plan_.working_together());
  slow_down_this_thread(plan_.slowness_of(part.worker));
  thread_local const bool precise = (request_precise_sleep(), true);
  static_cast<void>(precise);
  if (part.moved) part.actor->take_over(part_of(part));
  part.moved = false;
  const double start_seconds = monotonic_seconds();
  part.complete = part.rounds->collect(parameters_.data(), part_of(part), stop);
  part.collecting_seconds = monotonic_seconds() - start_seconds;
}

ThreadTeam* ThreadCollector::idle_threads() {
  if (plan_.grain > 0) return nullptr;
  if (team_) return &*team_;
  const Waiter waiter = waiter_for(plan_.working_together());
  // A helper needs a core of its own. Balancing and early cuts go by each worker's own speed, which help would hide.
  const bool may_help = plan_.workers > 1 && waiter.spin_seconds > 0.0 && !plan_.by_speed && plan_.cut_share == 0.0;
  shared_steps_.reset();
  if (may_help) shared_steps_.emplace(plan_.workers, waiter);
  team_.emplace(plan_.workers, waiter);
  return &*team_;
}

double ThreadCollector::collect_in_team(const std::atomic<bool>& stop) {
  double started_seconds = 0.0;
  ThreadTeam& team = *idle_threads();
  if (shared_steps_) shared_steps_->begin_round();
  team.run([&](int worker) {
    if (worker == 0) started_seconds = monotonic_seconds();
    const bool watched = worker == 0 && sleep_watch_ != nullptr && sleep_watch_->is_due(started_seconds);
    const ThreadClocks before = watched ? clocks_of_this_thread() : ThreadClocks{};
    const std::span<Part> parts = parts_of_worker(worker);
    {
      const LoopThreadsScope helpers(shared_steps_ ? shared_steps_->threads_of(worker) : nullptr);
      for (Part& part : parts) collect_part(part, stop);
    }
    if (watched) sleep_watch_->add(before, clocks_of_this_thread());
    if (shared_steps_) parts.back().collecting_seconds += shared_steps_->finish_and_help(worker);
  });
  return started_seconds;
}

double ThreadCollector::collect_by_stealing(const std::atomic<bool>& stop) {
  double started_seconds = 0.0;
  arena_.execute([&] {
    tbb::task_group tasks;
    for (std::size_t p = 1; p < parts_.size(); ++p) {
      run_task(tasks, [this, p, &stop] { collect_part(parts_[p], stop); });
    }
    started_seconds = monotonic_seconds();
    tasks.run_and_wait([this, &stop] { collect_part(parts_[0], stop); });
  });
  return started_seconds;
}

bool ThreadCollector::collect(const std::atomic<bool>& stop) {
  const double start_seconds = monotonic_seconds();
  const TimePart before = switch_to(TimePart::kWaiting);
  const double started_seconds = plan_.grain > 0 ? collect_by_stealing(stop) : collect_in_team(stop);
  switch_to(before);
  count_parts();
  if (plan_.workers > 1) {
    ledger_.add_transfer(Purpose::kControl, started_seconds - start_seconds);
    ledger_.add_waiting(Purpose::kControl, monotonic_seconds() - started_seconds - seconds_[0].collecting);
  }
  for (int worker = 1; worker < plan_.workers; ++worker) {
    ledger_.add_message(Purpose::kWeights, plan_.parameter_bytes());
  }
  const bool complete = std::all_of(parts_.begin(), parts_.end(), [](const Part& part) { return part.complete; });
  division_.count_messages(ledger_);
  if (plan_.by_speed && complete) move_environments();
  return complete;
}

void ThreadCollector::move_environments() {
  division_.observe(seconds_);
  for (Part& part : parts_) {
    part.range = division_.of(part.worker);
    part.moved = division_.changed(part.worker);
  }
}

std::vector<int> ThreadCollector::worker_environments() const {
  return plan_.by_speed ? division_.observed_counts() : std::vector<int>();
}

void ThreadCollector::count_parts() {
  std::fill(seconds_.begin(), seconds_.end(), WorkerSeconds{});
  std::fill(steps_.begin(), steps_.end(), 0L);
  for (const Part& part : parts_) {
    const auto worker = static_cast<std::size_t>(part.worker);
    seconds_[worker].collecting += part.collecting_seconds;
    if (part.complete) steps_[worker] += steps_taken(part_of(part));
    if (part.worker > 0) ledger_.add_message(Purpose::kTrajectories, crossing_bytes(part_of(part)));
  }
}

void ThreadCollector::charge_step_cost(bool charge) {
  for (Part& part : parts_) part.actor->charge_step_cost(charge);
}

}  // namespace prl
