// The native MuJoCo tasks against real Gymnasium's, whose steps record_mujoco.py has written.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <set>
#include <vector>

#include "core/numerics/random.hpp"
#include "envs/mujoco/listed_contacts.hpp"
#include "envs/mujoco/mujoco_backend.hpp"
#include "tests/support/catch2.hpp"

namespace {

const std::atomic<bool> kNever{false};

std::vector<double> recorded(const prl::MujocoTask& task, const char* suffix) {
  const std::string path = PRL_GYMNASIUM_RECORDS "/" + std::string(task.name) + suffix;
  std::vector<double> values(std::filesystem::file_size(path) / sizeof(double));
  std::ifstream(path, std::ios::binary)
      .read(reinterpret_cast<char*>(values.data()), static_cast<std::streamsize>(values.size() * sizeof(double)));
  REQUIRE_FALSE(values.empty());
  return values;
}

std::vector<float> take(const double*& next, int count) {
  std::vector<float> values(static_cast<std::size_t>(count));
  for (float& value : values) value = static_cast<float>(*next++);
  return values;
}

// A model that steps on, whether or not its body has fallen.
class Body {
 public:
  explicit Body(std::shared_ptr<const mjModel> model)
      : model_(std::move(model)), data_(api_.make_data(model_.get()), api_.delete_data) {}

  // Returns every step's state and contact forces. A high `speed` throws the body, so that any part may hit the floor.
  std::vector<double> episode(std::uint64_t seed, double speed) {
    prl::Rng rng(seed, prl::RandomPurpose::kAction, 0, 0);
    api_.reset_data(model_.get(), data_.get());
    std::generate_n(data_->qvel, model_->nv, [&] { return rng.uniform(-speed, speed); });
    std::vector<double> history;
    std::vector<double> state(static_cast<std::size_t>(api_.state_size(model_.get(), mjSTATE_INTEGRATION)));
    for (int step = 0; step < 1000; ++step) {
      // Actions that last fold the limbs, which may then touch each other.
      if (rng.below(seed % 2 == 0 ? 5 : 100) == 0) {
        std::generate_n(data_->ctrl, model_->nu, [&] { return rng.uniform(-1.0, 1.0); });
      }
      api_.step(model_.get(), data_.get());
      api_.compute_contact_forces(model_.get(), data_.get());
      api_.get_state(model_.get(), data_.get(), state.data(), mjSTATE_INTEGRATION);
      history.insert(history.end(), state.begin(), state.end());
      history.insert(history.end(), data_->cfrc_ext, data_->cfrc_ext + 6 * model_->nbody);
      for (int n = 0; n < data_->ncon; ++n) touched_.emplace(data_->contact[n].geom[0], data_->contact[n].geom[1]);
    }
    return history;
  }

  long pairs_that_touched() const { return std::ssize(touched_); }

 private:
  const prl::MujocoLibrary& api_ = prl::mujoco_library();
  std::shared_ptr<const mjModel> model_;
  prl::MujocoData data_;
  std::set<std::pair<int, int>> touched_;
};

void compare_with_plain_models(std::uint64_t episodes) {
  for (const prl::MujocoTask& task : prl::mujoco_tasks()) {
    CAPTURE(task.model.data());
    const auto model = prl::load_model_with_listed_contacts(task.model);
    // After an upgrade of MuJoCo or Gymnasium, enter it in listed_contacts.cpp and run the hidden case [long].
    REQUIRE(model->opt.disableflags != 0);
    Body listed(model);
    Body plain(prl::load_mujoco_model(task.model));
    for (std::uint64_t seed = 0; seed < episodes; ++seed) {
      CAPTURE(seed);
      const double speed = seed % 3 == 0 ? 0.1 : 10.0;
      const std::vector<double> expected = plain.episode(seed, speed);
      const std::vector<double> states = listed.episode(seed, speed);
      REQUIRE(std::ranges::equal(std::as_bytes(std::span(states)), std::as_bytes(std::span(expected))));
    }
    // The bodies have fallen, since feet are at most a third of the pairs.
    CHECK(3 * plain.pairs_that_touched() >= 2 * model->npair);
  }
}

}  // namespace

TEST_CASE("Models with listed contacts step bitwise like the plain ones, falls included") {
  compare_with_plain_models(12);
}

TEST_CASE("Listed contacts change no bit in 200,000 steps of each model", "[.long]") { compare_with_plain_models(200); }

TEST_CASE("From the same first state, whole episodes have Gymnasium's observations, rewards and ends") {
  for (const prl::MujocoTask& task : prl::mujoco_tasks()) {
    CAPTURE(task.model.data());
    const prl::SimulatorBackend backend = prl::mujoco_backend(task);
    const auto simulator = backend.make(2, kNever);
    const prl::SimulatorArrays arrays = simulator->arrays();
    // The second environment leaves its traces in the mjData that both use.
    arrays.commands[0] = prl::SimulatorCommand::kStep;
    arrays.commands[1] = prl::SimulatorCommand::kReset;
    std::vector<std::byte> state(static_cast<std::size_t>(backend.info.state_bytes));
    const std::size_t state_bytes = state.size() - offsetof(prl::MujocoEpisode, x);
    const std::size_t state_values = state_bytes / sizeof(double);
    const std::vector<double> steps = recorded(task, ".steps");
    int terminations = 0;
    for (const double* next = steps.data(); next < steps.data() + steps.size();) {
      std::memcpy(state.data() + offsetof(prl::MujocoEpisode, x), next, state_bytes);
      // Gymnasium's state is taken only where its time is 0, after a reset.
      if (next[1] == 0.0) simulator->restore(0, state.data());
      next += state_values;
      std::ranges::copy(take(next, task.action_size), arrays.actions);
      simulator->run(kNever);
      const float* seen = arrays.ends[0] != 0 ? arrays.final_observations : arrays.observations;
      const std::vector<float> observation = take(next, task.observation_size);
      REQUIRE(std::vector(seen, seen + task.observation_size) == observation);
      REQUIRE(arrays.rewards[0] == Approx(next[0]).margin(1e-6));
      REQUIRE(arrays.ends[0] == (next[1] != 0.0 ? prl::kTerminated : 0));
      next += 2;
      terminations += arrays.ends[0];
    }
    CHECK((terminations > 0) == (task.name != "HalfCheetah-v5"));
  }
}

TEST_CASE("First observations have Gymnasium's means and deviations") {
  constexpr int kCount = 2000;
  for (const prl::MujocoTask& task : prl::mujoco_tasks()) {
    const auto simulator = prl::mujoco_backend(task).make(kCount, kNever);
    const prl::SimulatorArrays arrays = simulator->arrays();
    std::fill_n(arrays.commands, kCount, prl::SimulatorCommand::kReset);
    std::iota(arrays.seeds, arrays.seeds + kCount, 0U);
    simulator->run(kNever);
    const std::vector<double> moments = recorded(task, ".resets");
    const auto size = static_cast<std::size_t>(task.observation_size);
    for (std::size_t k = 0; k < size; ++k) {
      CAPTURE(task.model.data(), k);
      double sum = 0.0;
      double squares = 0.0;
      for (std::size_t i = 0; i < kCount; ++i) {
        const double deviation = static_cast<double>(arrays.observations[i * size + k]) - moments[k];
        sum += deviation;
        squares += deviation * deviation;
      }
      CHECK(std::abs(sum / kCount) <= 0.15 * moments[size + k]);
      CHECK(std::sqrt(squares / kCount) == Approx(moments[size + k]).epsilon(0.1));
    }
  }
}
