#include "runner/trainers/central_trainer.hpp"

#include <algorithm>
#include <numeric>

#include "parallel/collect/mpi/mpi_collector.hpp"
#include "parallel/collect/mpi/mpi_step_link.hpp"
#include "parallel/collect/process_collector.hpp"
#include "parallel/collect/process_step_link.hpp"
#include "parallel/collect/remote_collector.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/collect/thread_collector.hpp"
#include "parallel/schedule/collecting_ahead.hpp"
#include "parallel/schedule/own_updates.hpp"
#include "parallel/transport/core_share.hpp"
#include "runner/config/update_threads.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/auto_threads.hpp"
#include "runner/trainers/factories.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

// Whether the workers act with other parameters than the learner's newest.
bool acts_with_others(const RunConfiguration& c) { return c.lag > 0 || !c.publish_weights; }

// Worker by worker, who have contiguous ranges of that many environments, or even ones.
std::vector<long> steps_of_workers(const SegmentView& segment, int workers, const std::vector<int>& environments) {
  std::vector<long> steps;
  int first = 0;
  for (int worker = 0; worker < workers; ++worker) {
    const int count = environments.empty() ? environments_of(worker, workers, segment.count()).count
                                           : environments[static_cast<std::size_t>(worker)];
    steps.push_back(steps_taken(segment.part(first, count)));
    first += count;
  }
  return steps;
}

// Runs `collector` in a thread of its own, one round ahead of the learner.
std::unique_ptr<Collector> collecting_ahead(const TrainerInputs& inputs, std::unique_ptr<Collector> collector) {
  const RunConfiguration& c = inputs.configuration;
  const int recorders = c.mode.central_inference ? 1 : c.workers;
  auto ahead = std::make_unique<CollectingAhead>(inputs.plan, environments_of(0, recorders, c.environments),
                                                 std::move(collector), c.warmup_rounds + c.rounds,
                                                 [&c](long round) { return c.pays_step_cost(round); });
  if (c.checkpoint.resumed == nullptr) return ahead;
  AlignedBuffer<float> acting(inputs.layout.acting_count);
  RunState state;
  state.add(name_of_delayed(0), acting.span());
  restore_state(c, state);
  ahead->continue_at(rounds_done_before(c), acting.span());
  return ahead;
}

std::unique_ptr<Collector> make_remote_collector(const TrainerInputs& inputs, std::unique_ptr<StepLink> link) {
  const RunConfiguration& c = inputs.configuration;
  auto collector = std::make_unique<RemoteCollector>(inputs.plan, inputs.layout, c.seed, inputs.batches,
                                                     std::move(link), exploration_of(c.rule, c.environments),
                                                     c.checkpoint.resumed ? states_before(c)->steps : 0);
  if (c.checkpoint.resumed) collector->restore_states(*states_before(c));
  return collector;
}

}  // namespace

CentralTrainer::CentralTrainer(const RunConfiguration& c, const NetworkLayout& layout,
                               std::unique_ptr<Collector> collector, RoundsOnGpu on_gpu)
    : workers_(c.workers),
      collector_(std::move(collector)),
      on_gpu_(std::move(on_gpu)),
      lag_(c.mode.lag),
      pipelined_(c.mode.learner_beside_workers),
      publish_(c.publish_weights),
      times_steady_rounds_(pipelined_ && c.warmup_rounds > 0),
      learner_parameters_(acts_with_others(c) || layout.acting_count < layout.parameter_count ? layout.parameter_count
                                                                                              : 0),
      episodes_(c.environments, c.solved_return, c.stagger_resets),
      boundary_(c, {0, c.environments}) {
  LearnerStorage storage{learner_parameters_.size() > 0 ? learner_parameters_.span() : collector_->parameters(), {}};
  start_parameters(c, layout, storage.parameters);
  if (acts_with_others(c))
    delayed_ = std::make_unique<DelayedParameters>(storage.parameters.first(layout.acting_count), c.lag);
  for (int s = 0; s < c.shards; ++s) {
    gradients_.emplace_back(layout.parameter_count);
    storage.gradients.push_back(gradients_.back().span());
  }
  learner_ = make_central_learner(c, layout, learner_plan(c, {c.shards, 0, c.shards}), std::move(storage),
                                  on_gpu_.kernels);
  set_learner_threads(update_threads_of(c, c.learner_threads));
  RunState state;
  add_learner_state(state);
  restore_state(c, state);
  if (resumes_with_new_episodes(c)) {
    episodes_.restart();
    learner_->lose_steps(0, c.environments);
  }
  try {
    collector_->await_start();
  } catch (...) {
    start_failure_ = std::current_exception();
  }
}

void CentralTrainer::set_learner_threads(UpdateThreads threads) {
  const auto shards = static_cast<int>(gradients_.size());
  learns_alone_ = threads.threads == 1 && (workers_ > 1 || pipelined_);
  threads_.reset();
  if (shards == 1 && threads.threads == 1) return;
  threads_ = std::make_unique<ThreadUpdate>(*learner_, shards, threads, collector_->idle_threads());
}

void CentralTrainer::add_learner_state(RunState& state) {
  learner_->add_state(state);
  state.add(kKeptReturns, episodes_.running());
  if (delayed_ != nullptr) delayed_->add_state(state);
}

void CentralTrainer::add_state(RunState& state) {
  state.add(kKeptParameters, learner_->parameters());
  add_learner_state(state);
  if (pipelined_) {
    const std::span<const float> acting = collector_->parameters_of_next_round();
    acting_.assign(acting.begin(), acting.end());
    state.add(name_of_delayed(0), std::span(acting_));
    state.add(name_of_delayed(1), policy());
  }
  boundary_.add_to(state);
}

bool CentralTrainer::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  if (start_failure_) std::rethrow_exception(start_failure_);
  clock_.start();
  if (learner_parameters_.size() > 0) {
    const std::span<const float> seen = delayed_ != nullptr ? delayed_->seen() : policy();
    std::copy(seen.begin(), seen.end(), collector_->parameters().begin());
  }
  if (!collector_->collect(stop)) return false;
  const double collect_seconds = clock_.lap();
  const double head_start_seconds = std::min(collector_->seconds_ahead(), collect_seconds);
  learn();
  if (delayed_ != nullptr && publish_) delayed_->push(policy());
  outcome.lags.push_back(lag_);
  if (!pipelined_) clock_.stop();
  const double learn_seconds = clock_.lap();
  outcome.seconds = {collect_seconds, learn_seconds, std::min(collector_->seconds_ahead(), learn_seconds)};
  if (times_steady_rounds_) {
    outcome.seconds = steady_seconds(outcome.seconds, head_start_seconds);
    outcome.seconds_of_next_round = head_start_seconds + learn_seconds;
  }
  for (const WorkerSeconds& worker : collector_->worker_seconds()) {
    outcome.worker_collect_seconds.push_back(worker.collecting);
  }
  outcome.kernel_seconds = collector_->kernel_seconds();
  outcome.worker_environments = collector_->worker_environments();
  outcome.worker_steps = collector_->worker_steps();
  if (outcome.worker_steps.empty()) {
    outcome.worker_steps = steps_of_workers(collector_->segment(), workers_, outcome.worker_environments);
  }
  outcome.environment_steps = std::accumulate(outcome.worker_steps.begin(), outcome.worker_steps.end(), 0L);
  const EndedEpisodes episodes = ended_episodes();
  outcome.training_return_sum = episodes.return_sum;
  outcome.training_episodes = episodes.count;
  outcome.steps_to_solved = episodes.steps_to_solved;
  boundary_.mark(collector_->segment(), episodes_);
  return true;
}

EndedEpisodes CentralTrainer::ended_episodes() {
  if (on_gpu_.ended_episodes) return on_gpu_.ended_episodes(episodes_.running());
  const std::vector<double>& returns = episodes_.finish(collector_->segment());
  return {std::accumulate(returns.begin(), returns.end(), 0.0), std::ssize(returns), episodes_.steps_to_solved()};
}

// A steady round lasts from one hand-over of rollouts to the next. It holds the whole of its own collection, and the
// learning that ran beside that, which is from the round before. `head_start_seconds` is the end of `round.collect`, in
// which the workers had already begun the next round.
RoundSeconds CentralTrainer::steady_seconds(const RoundSeconds& round, double head_start_seconds) {
  // The first round of a resumed run has none before it, and counts its own learning.
  RoundSeconds steady = since_hand_over_.value_or(RoundSeconds{.learn = round.learn});
  steady.collect += round.collect - head_start_seconds;
  since_hand_over_ = RoundSeconds{head_start_seconds, round.learn, round.overlap};
  return steady;
}

// What is waited for is part of the next round.
void CentralTrainer::pause() {
  collector_->pause();
  clock_.stop();
}

void CentralTrainer::learn() {
  std::optional<LoneWorkScope> any_core;
  if (learns_alone_) any_core.emplace();
  if (threads_ == nullptr) {
    learner_->ingest(collector_->segment());
    if (parameters_written_by(*learner_) == nullptr) return take_own_updates(*learner_);
    take_updates(*learner_, [](int /*update*/) {});
    return;
  }
  threads_->ingest(collector_->segment());
  threads_->run();
  learner_->finish_round();
}

void train_centrally(const TrainerInputs& inputs, std::unique_ptr<Collector> collector,
                     const LearnerMain& learner_main) {
  require_threads(inputs.configuration);
  if (inputs.configuration.mode.learner_beside_workers) collector = collecting_ahead(inputs, std::move(collector));
  CentralTrainer trainer(inputs.configuration, inputs.layout, std::move(collector));
  learner_main(trainer);
}

void learn_serially(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  train_centrally(inputs, std::make_unique<SerialCollector>(inputs.plan, inputs.actors), learner_main);
}

void learn_from_threads(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  if (inputs.configuration.auto_workers) {
    require_threads(inputs.configuration);
    AutoThreadsTrainer trainer(inputs.configuration, inputs.layout, inputs.plan, inputs.actors);
    return learner_main(trainer);
  }
  train_centrally(inputs, std::make_unique<ThreadCollector>(inputs.plan, inputs.actors), learner_main);
}

void learn_from_processes(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  train_centrally(inputs, std::make_unique<ProcessCollector>(inputs.plan, inputs.actors), learner_main);
}

void learn_from_ranks(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main) {
  if (session.rank() > 0) return serve_mpi_collector(inputs.plan, inputs.actors, session);
  train_centrally(inputs, std::make_unique<MpiCollector>(inputs.plan, inputs.actors, session), learner_main);
}

void infer_for_processes(const TrainerInputs& inputs, const LearnerMain& learner_main) {
  auto link = std::make_unique<ProcessStepLink>(inputs.plan, inputs.batches);
  train_centrally(inputs, make_remote_collector(inputs, std::move(link)), learner_main);
}

void infer_for_ranks(const TrainerInputs& inputs, MpiSession& session, const LearnerMain& learner_main) {
  if (session.rank() > 0) return serve_mpi_steps(inputs.plan, inputs.batches, session);
  auto link = std::make_unique<MpiStepLink>(inputs.plan, session);
  train_centrally(inputs, make_remote_collector(inputs, std::move(link)), learner_main);
}

}  // namespace prl
