#include "envs/mujoco/mujoco_backend.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "core/accounting/time_account.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/random.hpp"
#include "core/process/parallel_for.hpp"
#include "core/rollouts/episode_end.hpp"
#include "envs/mujoco/listed_contacts.hpp"
#include "envs/runtime/owned_arrays.hpp"

namespace prl {
namespace {

constexpr int kForcesOfBody = 6;

// Contact forces that a task observes: those of all bodies but the world, which is body 0.
std::size_t observed_forces(const MujocoTask& task, const mjModel& model) {
  return task.contact_weight > 0.0 ? static_cast<std::size_t>(model.nbody - 1) * kForcesOfBody : 0;
}

// All environments that a thread steps take turns in its one mjData. It stays in the cache, and a step depends on nothing
// but the saved state, so resumed and migrated environments are exact, and any thread may take any step.
mjData& data_of_this_thread(const std::shared_ptr<const mjModel>& model) {
  const MujocoLibrary& api = mujoco_library();
  thread_local std::shared_ptr<const mjModel> current_model;
  thread_local MujocoData data(nullptr, api.delete_data);
  if (current_model != model) {
    data.reset(api.make_data(model.get()));
    current_model = model;
  }
  return *data;
}

class MujocoSimulator final : public Simulator {
 public:
  MujocoSimulator(const MujocoTask& task, std::shared_ptr<const mjModel> model, int count)
      : task_(task),
        model_(std::move(model)),
        state_size_(api_.state_size(model_.get(), mjSTATE_INTEGRATION)),
        states_(area(count, state_size_)),
        episodes_(area(count, 1)),
        arrays_(count, task.observation_size, task.action_size) {}

  int count() const override { return static_cast<int>(episodes_.size()); }

  SimulatorArrays arrays() override { return arrays_.view(); }

  void run(const std::atomic<bool>& /*stop*/) override {
    note_timed_resets();
    parallel_for(count(), [this](int i) {
      if (arrays_.commands[static_cast<std::size_t>(i)] == SimulatorCommand::kIdle) return;
      mjData& data = data_of_this_thread(model_);
      try {
        obey_command(i, data);
      } catch (const EnvironmentError&) {
        // A failed step leaves MuJoCo's stack in use, and the thread's next environment needs it.
        api_.reset_data(model_.get(), &data);
        throw;
      }
    });
  }

  void save(int i, std::byte* to) const override {
    std::memcpy(to, episodes_.data() + i, sizeof(MujocoEpisode));
    std::memcpy(to + sizeof(MujocoEpisode), states_.data() + area(i, state_size_), area(state_size_, sizeof(double)));
  }

  void restore(int i, const std::byte* from) override {
    std::memcpy(episodes_.data() + i, from, sizeof(MujocoEpisode));
    std::memcpy(states_.data() + area(i, state_size_), from + sizeof(MujocoEpisode), area(state_size_, sizeof(double)));
  }

 private:
  std::span<double> positions(mjData& data) const { return {data.qpos, static_cast<std::size_t>(model_->nq)}; }
  std::span<double> velocities(mjData& data) const { return {data.qvel, static_cast<std::size_t>(model_->nv)}; }
  std::span<double> forces(mjData& data) const {
    return {data.cfrc_ext + kForcesOfBody, observed_forces(task_, *model_)};
  }
  double x(const mjData& data) const { return task_.tracks_torso ? data.xpos[3] : data.qpos[0]; }

  void obey_command(int i, mjData& data) {
    const auto n = static_cast<std::size_t>(i);
    double* const state = states_.data() + area(i, state_size_);
    if (arrays_.commands[n] == SimulatorCommand::kReset) {
      episodes_[n] = {.seed = arrays_.seeds[n]};
      reset(episodes_[n], data);
    } else {
      api_.set_state(model_.get(), &data, state, mjSTATE_INTEGRATION);
      step(i, data);
    }
    observe(arrays_.observations.data() + area(i, task_.observation_size), data);
    api_.get_state(model_.get(), &data, state, mjSTATE_INTEGRATION);
  }

  void reset(MujocoEpisode& episode, mjData& data) {
    const PartScope resetting(TimePart::kResets);
    Rng rng(episode.seed, RandomPurpose::kReset, 0, episode.resets++);
    const double noise = task_.reset_noise;
    api_.reset_data(model_.get(), &data);
    for (double& position : positions(data)) position += rng.uniform(-noise, noise);
    for (double& velocity : velocities(data)) {
      velocity = task_.normal_velocity_noise ? noise * static_cast<double>(rng.normal()) : rng.uniform(-noise, noise);
    }
    api_.forward(model_.get(), &data);
    episode.x = x(data);
  }

  // Returns the cost of control and contacts.
  double simulate(const float* action, mjData& data) {
    double cost = 0.0;
    for (int k = 0; k < task_.action_size; ++k) {
      const double* range = model_->actuator_ctrlrange + 2 * k;
      data.ctrl[k] = std::clamp(static_cast<double>(action[k]), range[0], range[1]);
      cost += task_.control_weight * data.ctrl[k] * data.ctrl[k];
    }
    for (int frame = 0; frame < task_.frame_skip; ++frame) api_.step(model_.get(), &data);
    if (task_.contact_weight > 0.0) api_.compute_contact_forces(model_.get(), &data);
    for (const double force : forces(data)) cost += task_.contact_weight * std::min(force * force, 1.0);
    return cost;
  }

  void step(int i, mjData& data) {
    const auto n = static_cast<std::size_t>(i);
    const double cost = simulate(arrays_.actions.data() + area(i, task_.action_size), data);
    const double speed = (x(data) - std::exchange(episodes_[n].x, x(data))) / (model_->opt.timestep * task_.frame_skip);
    const bool healthy = task_.healthy(positions(data), velocities(data));
    arrays_.rewards[n] =
        static_cast<float>(task_.forward_weight * speed + (healthy ? task_.healthy_reward : 0.0) - cost);
    arrays_.ends[n] = healthy ? 0 : kTerminated;
    if (arrays_.commands[n] == SimulatorCommand::kLastStep) arrays_.ends[n] |= kTruncated;
    if (arrays_.ends[n] == 0) return;
    observe(arrays_.final_observations.data() + area(i, task_.observation_size), data);
    reset(episodes_[n], data);
  }

  void observe(float* row, mjData& data) const {
    for (const double position : positions(data).subspan(static_cast<std::size_t>(task_.hidden_positions))) {
      *row++ = static_cast<float>(position);
    }
    for (const double velocity : velocities(data)) {
      *row++ = static_cast<float>(std::clamp(velocity, -task_.velocity_bound, task_.velocity_bound));
    }
    for (const double force : forces(data)) *row++ = static_cast<float>(std::clamp(force, -1.0, 1.0));
  }

  const MujocoLibrary& api_ = mujoco_library();
  MujocoTask task_;
  std::shared_ptr<const mjModel> model_;
  int state_size_;
  AlignedBuffer<double> states_;
  std::vector<MujocoEpisode> episodes_;
  OwnedArrays arrays_;
};

}  // namespace

SimulatorBackend mujoco_backend(const MujocoTask& task) {
  const std::shared_ptr<const mjModel> model = load_model_with_listed_contacts(task.model);
  const long observed =
      model->nq - task.hidden_positions + model->nv + static_cast<long>(observed_forces(task, *model));
  if (observed != task.observation_size || model->nu != task.action_size) {
    throw EnvironmentError(
        fmt::format("{} has other joints or actuators than Gymnasium's: check PRL_MUJOCO_MODELS", task.model));
  }
  const int state_size = mujoco_library().state_size(model.get(), mjSTATE_INTEGRATION);
  SimulatorBackend backend;
  backend.name = task.name;
  backend.info.observation_size = task.observation_size;
  backend.info.head_size = task.action_size;
  for (int k = 0; k < task.action_size; ++k) {
    const double* range = model->actuator_ctrlrange + area(k, 2);
    backend.info.action_low.push_back(static_cast<float>(range[0]));
    backend.info.action_high.push_back(static_cast<float>(range[1]));
  }
  backend.info.time_limit = kMujocoTimeLimit;
  backend.info.state_bytes = static_cast<int>(sizeof(MujocoEpisode) + area(state_size, sizeof(double)));
  backend.info.software = fmt::format("MuJoCo {}", mujoco_library().version());
  backend.impose_time_limit = true;
  backend.make = [task, model](int count, const std::atomic<bool>& /*stop*/) {
    return std::make_unique<MujocoSimulator>(task, model, count);
  };
  return backend;
}

}  // namespace prl
