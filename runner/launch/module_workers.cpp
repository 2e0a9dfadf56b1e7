#include "runner/launch/module_workers.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "core/simulator.hpp"
#include "envs/external/python_module.hpp"
#include "parallel/transport/mpi/mpi_error.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "runner/launch/gpu_placement.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

// An exception would end a thread, a process or a whole MPI job. A round that is given up ends the run in order.
template <typename Work>
bool survives_module(const PythonModule& module, const Work& work) {
  try {
    work();
    return true;
  } catch (const ModuleError& error) {
    module.fail(error.what());
  } catch (const EnvironmentStopped&) {
    return false;
  }
  return false;
}

class ModuleActor final : public Actor {
 public:
  // `actor` is null if it could not be made.
  ModuleActor(const PythonModule& module, std::unique_ptr<Actor> actor) : module_(module), actor_(std::move(actor)) {}

  bool collect(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) override {
    if (actor_ == nullptr || !module_.failure().empty()) return false;
    bool complete = false;
    survives_module(module_, [&] { complete = actor_->collect(parameters, out, stop); });
    return complete;
  }

  void take_over(const SegmentView& kept) override {
    if (actor_ != nullptr) actor_->take_over(kept);
  }
  void cut_early(const EarlyCut& cut) override {
    if (actor_ != nullptr) actor_->cut_early(cut);
  }
  void charge_step_cost(bool charge) override {
    if (actor_ != nullptr) actor_->charge_step_cost(charge);
  }
  void pass_to_round(std::uint64_t round) override {
    if (actor_ != nullptr) actor_->pass_to_round(round);
  }
  void start_anew(std::uint64_t step) override {
    if (actor_ != nullptr) actor_->start_anew(step);
  }

 private:
  const PythonModule& module_;
  std::unique_ptr<Actor> actor_;
};

std::string text_of_first_rank(std::string text, const MpiSession& session) {
  constexpr std::size_t kLongestMessage = std::size_t{1} << 30U;
  std::uint64_t size = text.size();
  check_mpi(MPI_Bcast(&size, 1, MPI_UINT64_T, 0, session.communicator()), "share the module");
  text.resize(size);
  for (std::size_t sent = 0; sent < size; sent += kLongestMessage) {
    const auto bytes = static_cast<int>(std::min(kLongestMessage, text.size() - sent));
    check_mpi(MPI_Bcast(text.data() + sent, bytes, MPI_BYTE, 0, session.communicator()), "share the module");
  }
  return text;
}

}  // namespace

ModuleWorkers::ModuleWorkers(const RunConfiguration& configuration)
    : configuration_(configuration), module_(python_module_of(configuration.network)), first_process_(getpid()) {
  if (module_ == nullptr) return;
  region_.emplace("the start of a module's workers", SharedRegion::bytes_for<std::atomic<int>>(1));
  ready_environments_ = &region_->make<std::atomic<int>>(0);
  if (!configuration.mode.central_learner) module_->let_learners_finish();
}

// Threads that step Python environments are not counted, since they compute in the interpreters of those.
int ModuleWorkers::interpreters_here() const {
  const RunConfiguration& c = configuration_;
  const ModeDescriptor& mode = c.mode;
  const bool leads = getpid() == first_process_ && launched_rank() == 0 && c.spawn.place.empty();
  const int learners = leads ? mode.learner_threads : 0;
  if (mode.uses_mpi && launched_rank() >= mode.ranks - mode.serving_ranks) return 0;
  if (mode.central_inference) return leads && mode.learner_beside_workers ? learners + 1 : learners;
  if (is_hosted(c.environment)) return mode.learner_beside_workers ? learners : std::max(0, learners - 1);
  int actors = c.threads_per_worker;
  if (c.collect == CollectMode::kThreads) {
    actors = c.workers;
  } else if (leads && mode.asynchronous && mode.central_learner) {
    actors = 0;
  }
  return mode.learner_beside_workers ? actors + learners : std::max(actors, learners);
}

int ModuleWorkers::gpu_interpreters_here() const {
  const RunConfiguration& c = configuration_;
  const ModeDescriptor& mode = c.mode;
  if (c.network.device != Device::kCuda || getpid() != first_process_ || !learns_in_this_rank(c)) return 0;
  if (!mode.central_learner) return mode.uses_mpi ? 1 : c.workers;
  const bool infers_meanwhile = mode.central_inference && mode.learner_beside_workers;
  return infers_meanwhile ? mode.learner_threads + 1 : mode.learner_threads;
}

void ModuleWorkers::start_interpreters() const {
  if (!module_->failure().empty()) return;
  survives_module(*module_, [this] {
    module_->interpreters().resize(interpreters_here());
    module_->gpu_interpreters().resize(gpu_interpreters_here());
  });
}

ActorFactory ModuleWorkers::guarded(ActorFactory actors) const {
  if (module_ == nullptr) return actors;
  return [this, actors = std::move(actors)](int first, int count) -> std::unique_ptr<Actor> {
    start_interpreters();
    std::unique_ptr<Actor> actor;
    survives_module(*module_, [&] { actor = actors(first, count); });
    ready_environments_->fetch_add(count);
    return std::make_unique<ModuleActor>(*module_, std::move(actor));
  };
}

// The wait has an end, since a worker may have died before it made its actor. The first round then reports that.
void ModuleWorkers::await_actors() const {
  constexpr int kMostLooks = 120'000;
  for (int look = 0; look < kMostLooks && ready_environments_->load() < configuration_.environments; ++look) {
    if (stop_requested().load() || !module_->failure().empty()) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

LearnerMain ModuleWorkers::after_start_up(LearnerMain learner_main) const {
  if (module_ == nullptr) return learner_main;
  return [this, learner_main = std::move(learner_main)](Trainer& rounds) {
    start_interpreters();
    const ModeDescriptor& mode = configuration_.mode;
    if (!mode.uses_mpi && !mode.central_inference) await_actors();
    learner_main(rounds);
  };
}

void ModuleWorkers::join_ranks(const MpiSession& session) const {
  if (module_ == nullptr) return;
  module_->adopt_constants(text_of_first_rank(module_->description().constants, session));
  module_->adopt_probe(text_of_first_rank(module_->description().probe, session));
  start_interpreters();
  check_mpi(MPI_Barrier(session.communicator()), "start together");
}

void ModuleWorkers::gather_failure(const MpiSession& session) const {
  if (module_ == nullptr) return;
  const int failed_here = module_->failure().empty() ? 0 : 1;
  int failed = 0;
  check_mpi(MPI_Reduce(&failed_here, &failed, 1, MPI_INT, MPI_MAX, 0, session.communicator()),
            "gather the module's failures");
  if (failed != 0) module_->fail("a worker has named the cause above", true);
}

}  // namespace prl
