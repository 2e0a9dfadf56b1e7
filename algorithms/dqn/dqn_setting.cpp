#include "algorithms/dqn/dqn_setting.hpp"

#include <stdexcept>
#include <string>

namespace prl {
namespace {

void require(bool holds, const std::string& message) {
  if (!holds) throw std::invalid_argument(message);
}

}  // namespace

std::vector<SettingField> fields_of(DqnSetting& s) {
  return {number_field("learning_rate", s.learning_rate, 0.0, 10.0, "learning rate"),
          truth_field("anneal_learning_rate", s.anneal_learning_rate, "decay the learning rate linearly to 0"),
          number_field("gamma", s.gamma, 0.0, 1.0, "discount"),
          count_field("n_step", s.n_step, "length of n-step returns"),
          count_field("batch", s.batch, "transitions per update, all shards together"),
          choice_field("replay", s.replay, {"uniform", "prioritised", "newest"},
                       "how a batch is drawn: with replacement, or the newest transitions, each once"),
          count_field("replay_capacity", s.replay_capacity, "replay buffer size in transitions, of all shards"),
          count_field("learning_starts", s.learning_starts, "environment steps before the first update", 0),
          count_field("train_every", s.train_every, "environment steps per update, all environments together"),
          truth_field("double_q", s.loss.double_q, "Double DQN"),
          truth_field("dueling", s.loss.dueling, "dueling architecture"),
          choice_field("td_loss", s.loss.loss, {"squared", "huber"}, "loss function of the TD errors"),
          count_field("target_interval", s.target_interval,
                      "updates between copies to the target network; 1 for none; 0: whenever learners synchronise", 0),
          number_field("priority_exponent", s.priority_exponent, 0.0, 10.0, "alpha of prioritised replay"),
          number_field("importance_exponent", s.importance_exponent, 0.0, 1.0, "beta of prioritised replay"),
          truth_field("anneal_importance", s.anneal_importance, "raise beta linearly to 1 over the run"),
          choice_field("first_priority", s.first_priority, {"largest", "error", "actor"},
                       "priority of a new transition: the largest so far, or its TD error according to the learner's "
                       "networks or to the actor's action values"),
          choice_field("exploration", s.exploration.kind, {"scheduled", "per_environment"},
                       "one epsilon on a schedule, or a constant epsilon for each environment (Ape-X)"),
          number_field("epsilon_start", s.exploration.epsilon_start, 0.0, 1.0,
                       "epsilon at the start; with per-environment exploration, the first environment's epsilon"),
          number_field("epsilon_end", s.exploration.epsilon_end, 0.0, 1.0, "epsilon at the end"),
          count_field("epsilon_steps", s.exploration.decay_steps, "environment steps over which epsilon decays", 0),
          number_field("epsilon_exponent", s.exploration.exponent, 0.0, 100.0,
                       "the last environment's epsilon is the first's to the power 1 + this"),
          number_field("max_gradient_norm", s.max_gradient_norm, 0.0, 1e30,
                       "clip gradients to this global norm; 0 for no clipping"),
          number_field("adam_epsilon", s.adam.epsilon, 1e-12, 1.0, "Adam's epsilon"),
          backpropagation_field(s.backpropagation),
          number_field("tau", s.tau, 0.0, 1.0, "Polyak coefficient of the target networks; 1 copies them"),
          number_field("polyak_steps", s.polyak_steps, 1e-3, 1e9, "how often one target update applies tau")};
}

void check_round(const DqnSetting& setting, int environments, int shards) {
  const auto text = [](int number) { return std::to_string(number); };
  require(shards <= environments, text(shards) + " shards cannot share " + text(environments) +
                                      " environments: each has a replay of its own environments; give fewer --shards");
  require(shards <= setting.batch, "a batch of " + text(setting.batch) + " cannot be shared by " + text(shards) +
                                       " shards: give a larger --batch or fewer --shards");
  // Of the smallest part of the replay, and the largest of the batch.
  require(setting.replay_capacity / shards >= (setting.batch + shards - 1) / shards,
          "a replay of " + text(setting.replay_capacity) + " transitions never holds a batch of " +
              text(setting.batch) + (shards > 1 ? " in " + text(shards) + " shards" : "") +
              ": give a larger --replay-capacity or a smaller --batch");
}

}  // namespace prl
