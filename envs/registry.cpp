#include "envs/registry.hpp"

#include <algorithm>
#include <stdexcept>

#include "envs/acrobot.hpp"
#include "envs/added_environments.hpp"
#include "envs/built_in_entry.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"

namespace prl {
namespace {

// Gymnasium's ClipAction, for an environment whose reward depends on the unclipped action.
template <Environment E>
struct ClipAction : E {
  static typename E::Outcome step(typename E::State& state, const typename E::Scalar* action) {
    static_assert(E::kActionSize == 1);
    const typename E::Scalar clipped = clip(action[0], -E::kActionBound, E::kActionBound);
    return E::step(state, &clipped);
  }
};

// Gymnasium's earlier version differs only in its time limit. It has no GPU kernel, so it is not among the listed ones.
struct ShortCartPole : CartPole<float> {
  static constexpr std::string_view kName = "CartPole-v0";
  static constexpr int kTimeLimit = 200;
};

std::vector<const EnvironmentEntry*>& entries() {
  static const BuiltInEntry<CartPole<float>> cartpole(475.0);
  static const BuiltInEntry<Acrobot<float>> acrobot(-100.0);
  static const BuiltInEntry<MountainCar<float>> mountain_car(-110.0);
  static const BuiltInEntry<MountainCarContinuous<float>, ClipAction<MountainCarContinuous<float>>>
      mountain_car_continuous(90.0);
  static const BuiltInEntry<Pendulum<float>> pendulum(-200.0);
  static std::vector<const EnvironmentEntry*> all = {&cartpole, &acrobot, &mountain_car, &mountain_car_continuous,
                                                     &pendulum};
  return all;
}

std::vector<std::string>& added_names() {
  static std::vector<std::string> names;
  return names;
}

}  // namespace

ActionKind EnvironmentInfo::action_kind() const {
  if (!action_counts.empty()) return ActionKind::kMultiDiscrete;
  return discrete ? ActionKind::kDiscrete : ActionKind::kContinuous;
}

NetworkSpec EnvironmentInfo::fitted(NetworkSpec network) const {
  network.observation_size = observation_size;
  network.head_size = head_size;
  network.action_kind = action_kind();
  network.action_counts = action_counts;
  network.action_low = action_low;
  network.action_high = action_high;
  network.agents = agents;
  network.image = image;
  network.further_images = further_images;
  network.masked = masked;
  network.reset_steps = reset_steps;
  network.clip_rewards = clip_rewards;
  network.table_states = table_states;
  if (needs_normalised_observations) network.normalise_observations = true;
  if (needs_normalised_rewards) network.normalise_rewards = true;
  return network;
}

bool EnvironmentInfo::fits(const NetworkSpec& network) const {
  return network.observation_size == observation_size && network.head_size == head_size &&
         network.action_kind == action_kind() && network.action_counts == action_counts && network.agents == agents &&
         network.masked == masked && network.table_states == table_states &&
         std::ranges::equal(network.images(), fitted({}).images(), &ImageShape::same_pixels);
}

const std::vector<const EnvironmentEntry*>& environments() { return entries(); }

void add_environment(const EnvironmentEntry& entry) {
  const std::string name(entry.info().name);
  if (find_environment(name) != nullptr) throw std::invalid_argument("there already is an environment " + name);
  entries().push_back(&entry);
  added_names().push_back(name);
}

bool is_added_environment(std::string_view name) { return std::ranges::count(added_names(), name) > 0; }

const EnvironmentEntry* find_environment(std::string_view name) {
  static const BuiltInEntry<ShortCartPole> short_cartpole(195.0);
  if (name == ShortCartPole::kName) return &short_cartpole;
  for (const EnvironmentEntry* entry : environments()) {
    if (entry->info().name == name) return entry;
  }
  return nullptr;
}

}  // namespace prl
