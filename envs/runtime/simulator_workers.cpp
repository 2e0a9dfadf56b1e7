#include "envs/runtime/simulator_workers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/rollouts/episode_actor.hpp"
#include "core/rollouts/rollout_actor.hpp"
#include "envs/runtime/simulator_vector_env.hpp"

namespace prl {
namespace {

// A simulator that crashes this often within one segment would go on crashing.
constexpr int kMostCrashes = 3;
// A replacement simulator skips this many steps to get other random numbers. The step count's low bits, which
// exploration schedules read, do not change.
constexpr std::uint64_t kStepsBetweenReplacements = std::uint64_t{1} << 52U;

// The counterpart of BuiltIn<E> (core/stepping/vector_env.hpp).
struct Simulated {
  using Environments = SimulatorVectorEnv;

  const SimulatorBackend* backend;
  const std::atomic<bool>* const* stop;
  int episodes_each;
  std::function<void(Simulator&)> after_first_reset = {};

  int observation_size() const { return backend->info.step_observation_size(); }
  std::size_t state_bytes() const {
    return static_cast<std::size_t>(SimulatorVectorEnv::own_state_bytes(observation_size())) +
           static_cast<std::size_t>(backend->info.state_bytes);
  }

  Environments make(std::uint64_t seed, int first, int count) const {
    // Segments of whole episodes have no room for an episode that outlasts its declared limit.
    const bool limited = backend->impose_time_limit || episodes_each > 0;
    const SimulatorEnvSetting setting{
        .observation_size = observation_size(),
        .action_size = backend->info.action_size(),
        .time_limit = limited ? backend->info.time_limit : 0,
        .episodes = episodes_each,
        .seed = seed,
        .stop = stop,
        .warnings = backend->warnings.get(),
        .image_words = backend->info.observation_size - backend->info.fitted({}).vector_size(),
        .declared_limit = backend->info.time_limit};
    const std::shared_ptr<Simulator> simulator = backend->start(first, count, **stop);
    Environments environments(simulator, setting, first, count);
    if (after_first_reset) after_first_reset(*simulator);
    return environments;
  }
};

// Runs calls that reach a simulator until one fails or is stopped, and none after it.
class Guard {
 public:
  explicit Guard(const SimulatorContext& context) : context_(context) {}

  const std::string& name() const { return context_.backend.name; }
  bool works() const { return works_; }
  Simulated source(int episodes_each) const { return {&context_.backend, &stop_, episodes_each}; }

  template <typename Call>
  void run(const Call& call, const std::atomic<bool>* stop = nullptr) {
    if (!works_) return;
    stop_ = stop != nullptr ? stop : &context_.stop;
    try {
      call();
    } catch (const EnvironmentStopped&) {
      works_ = false;
    } catch (const EnvironmentError& error) {
      works_ = false;
      context_.fail(error.what());
    }
  }

 private:
  const SimulatorContext& context_;
  const std::atomic<bool>* stop_ = nullptr;
  bool works_ = true;
};

class SimulatorActor final : public Actor {
 public:
  SimulatorActor(const SimulatorContext& context, ActorSetting setting, int first, int count)
      : guard_(context), setting_(std::move(setting)), step_(setting_.states != nullptr ? setting_.states->steps : 0) {
    guard_.run([&] { start(first, count); });
  }

  bool collect(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) override {
    bool complete = false;
    guard_.run([&] { complete = collect_despite_crashes(parameters, out, stop); }, &stop);
    return complete;
  }

  void take_over(const SegmentView& kept) override {
    guard_.run([&] { actor_->take_over(kept); });
  }

  void cut_early(const EarlyCut& cut) override {
    guard_.run([&] { actor_->cut_early(cut); });
  }

  void charge_step_cost(bool charge) override { charge_ = charge; }
  void pass_to_round(std::uint64_t round) override { round_ = round; }

  void start_anew(std::uint64_t step) override {
    step_ = step;
    guard_.run([&] { actor_->start_anew(step); });
  }

 private:
  void start(int first, int count) {
    Simulated source = guard_.source(setting_.episodes_each);
    source.after_first_reset = [this](Simulator& simulator) {
      simulator_ = &simulator;
      simulator.host_module(setting_.layout.spec);
    };
    if (setting_.episodes_each > 0) {
      actor_ = std::make_unique<BasicEpisodeActor<Simulated>>(setting_, first, count, source);
    } else {
      actor_ = std::make_unique<BasicRolloutActor<Simulated>>(setting_, first, count, source);
    }
  }

  bool collect_despite_crashes(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) {
    for (int crashes = 0;;) {
      try {
        if (crashes > 0) replace(out);
        simulator_->lend_interpreter();
        actor_->charge_step_cost(charge_);
        if (round_) actor_->pass_to_round(*round_);
        const bool complete = actor_->collect(parameters, out, stop);
        step_ += static_cast<std::uint64_t>(out.layout().steps);
        out.note_restarts(crashes);
        return complete;
      } catch (const EnvironmentCrashed& crash) {
        if (!out.layout().notes_restarts) throw;
        if (++crashes == kMostCrashes) {
          throw EnvironmentError(fmt::format("{}; that makes {} crashes within one rollout", crash.what(), crashes));
        }
        fmt::print(stderr, "prl: {}: {}; another takes its place\n", guard_.name(), crash.what());
      }
    }
  }

  void replace(const SegmentView& out) {
    actor_.reset();
    start(out.first(), out.count());
    step_ += kStepsBetweenReplacements;
    actor_->start_anew(step_);
  }

  Guard guard_;
  ActorSetting setting_;
  std::uint64_t step_;
  bool charge_ = true;
  std::optional<std::uint64_t> round_;
  std::unique_ptr<Actor> actor_;
  Simulator* simulator_ = nullptr;  // the actor owns it
};

// A batch whose steps are marked kAbsent after a failure, which is how a learner in another process learns of it.
class SimulatorBatch final : public EnvironmentBatch {
 public:
  SimulatorBatch(const SimulatorContext& context, const ActorSetting& setting, int first, int count)
      : guard_(context),
        zeros_(area(count, context.backend.info.step_observation_size())),
        absent_(static_cast<std::size_t>(count), kAbsent) {
    guard_.run([&] {
      batch_ = std::make_unique<BasicRemoteEnvironments<Simulated>>(setting, first, count, guard_.source(0));
    });
  }

  void observe(float* observations) const override {
    if (guard_.works()) return batch_->observe(observations);
    std::copy(zeros_.begin(), zeros_.end(), observations);
  }

  bool step(const float* actions, const std::atomic<bool>& stop) override {
    bool complete = false;
    guard_.run([&] { complete = batch_->step(actions, stop); }, &stop);
    return complete;
  }

  const float* rewards() const override { return guard_.works() ? batch_->rewards() : zeros_.data(); }
  const std::uint8_t* ends() const override { return guard_.works() ? batch_->ends() : absent_.data(); }
  const float* final_observations() const override {
    return guard_.works() ? batch_->final_observations() : zeros_.data();
  }

  void keep(std::byte* states) const override {
    if (guard_.works()) batch_->keep(states);
  }

  void charge_step_cost(bool charge) override {
    if (guard_.works()) batch_->charge_step_cost(charge);
  }

 private:
  Guard guard_;
  std::vector<float> zeros_;
  std::vector<std::uint8_t> absent_;
  std::unique_ptr<EnvironmentBatch> batch_;
};

}  // namespace

std::unique_ptr<Actor> make_simulator_actor(const SimulatorContext& context, const ActorSetting& setting, int first,
                                            int count) {
  return std::make_unique<SimulatorActor>(context, setting, first, count);
}

std::unique_ptr<EnvironmentBatch> make_simulator_batch(const SimulatorContext& context, const ActorSetting& setting,
                                                       int first, int count) {
  return std::make_unique<SimulatorBatch>(context, setting, first, count);
}

}  // namespace prl
