#include "runner/cli/sb3_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "runner/cli/add_option.hpp"
#include "runner/cli/train_options.hpp"

namespace prl {
namespace {

constexpr long kLargestCount = 1'000'000'000;

int checked(const char* option, long value, long least = 1) {
  if (value >= least && value <= kLargestCount) return static_cast<int>(value);
  throw UsageError(fmt::format("{} comes to {}: it must be from {} to {}", option, value, least, kLargestCount));
}

float number_in(std::string_view text, const std::string& given) {
  float value = 0.0F;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  if (error == std::errc{} && end == text.end()) return value;
  throw UsageError(fmt::format("--ent-coef cannot be '{}': give a number, or for sac also auto or auto_0.1", given));
}

class Translation {
 public:
  Translation(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings)
      : preset_(preset), options_(options), sb3_(options.sb3), warnings_(warnings) {}

  void round() {
    const int preset_environments = preset_.environments > 0 ? preset_.environments : RunConfiguration().environments;
    std::optional<int> environments;
    if (options_.given.contains("--envs")) environments = options_.base.environments;
    if (sb3_.n_envs) set("--n-envs", "--envs", environments, checked("--n-envs", *sb3_.n_envs));
    if (environments) options_.given.insert("--envs");
    options_.base.environments = environments.value_or(preset_environments);
    // There, n_steps is the length of the returns.
    if (sb3_.n_steps && replays()) set("--n-steps", "n_step", *sb3_.n_steps);
    const char* const name = replays() ? "--train-freq" : "--n-steps";
    const std::optional<int> each = replays() ? sb3_.train_freq : sb3_.n_steps;
    if (!each && (!sb3_.n_envs || options_.steps_per_round || needs_of(preset_.setting).episodes > 0)) return;
    const long steps = checked(name, each.value_or(std::max(1, preset_.steps_per_round / preset_environments)));
    set(name, "--steps-per-round", options_.steps_per_round, checked(name, steps * options_.base.environments));
  }

  void batch() {
    if (sb3_.batch_size) set("--batch-size", replays() ? "batch" : "minibatch", *sb3_.batch_size);
  }

  void entropy() {
    if (!sb3_.ent_coef) return;
    const std::string& text = *sb3_.ent_coef;
    if (options_.algorithm != "sac") return set("--ent-coef", "entropy_coefficient", number_in(text, text));
    const bool learned = text == "auto" || text.starts_with("auto_");
    set("--ent-coef", "learn_temperature", learned);
    set("--ent-coef", "temperature", text == "auto" ? 1.0F : number_in(text.substr(learned ? 5 : 0), text));
  }

  // Stable-Baselines3 counts the updates of a round, and prl those of a step.
  void updates() {
    const auto* dqn = std::get_if<DqnSetting>(&preset_.setting);
    const auto* sac = std::get_if<SacSetting>(&preset_.setting);
    if (dqn == nullptr) refuse({"--target-update-interval", "--exploration-fraction"});
    if (!replays()) return refuse({"--train-freq", "--gradient-steps"});
    const int steps = options_.steps_per_round.value_or(std::max(preset_.steps_per_round, options_.base.environments));
    const bool reshaped = sb3_.n_envs || sb3_.train_freq || sb3_.gradient_steps;
    const double each_step = dqn != nullptr ? 1.0 / dqn->train_every : static_cast<double>(sac->updates_per_step);
    const long usual = std::max(1L, std::lround(each_step * preset_.steps_per_round));
    const long asked = sb3_.gradient_steps ? *sb3_.gradient_steps : usual;
    const int count = checked("--gradient-steps", asked == -1 ? steps : asked);
    if (sac != nullptr && reshaped) {
      set("--gradient-steps", "updates_per_step", static_cast<float>(count) / static_cast<float>(steps));
    }
    if (dqn != nullptr) dqn_schedule(*dqn, steps, reshaped ? count : 0);
  }

 private:
  bool replays() const { return options_.algorithm == "dqn" || options_.algorithm == "sac"; }

  // Options that a program has filled in without a command line have no entries.
  template <typename Value>
  std::optional<Value>& given(const char* setting) {
    return std::get<std::optional<Value>>(options_.settings.try_emplace(setting, std::optional<Value>()).first->second);
  }

  // `updates` is 0 where the preset's ratio stays.
  void dqn_schedule(const DqnSetting& preset, int steps, int updates) {
    auto& every = given<int>("train_every");
    if (updates > 0 && !every && steps % updates != 0) {
      throw UsageError(fmt::format(
          "--gradient-steps {} does not divide the {} steps of a round: dqn updates every whole number of steps",
          updates, steps));
    }
    if (updates > 0 && (!every || sb3_.gradient_steps)) set("--gradient-steps", "train_every", steps / updates);
    const int between = std::max(1, every.value_or(preset.train_every));  // validation refuses less
    if (sb3_.target_update_interval || (updates > 0 && !options_.given.contains("--target-interval"))) {
      // Its target network changes at most once a round.
      const int target = sb3_.target_update_interval.value_or(preset.target_interval * preset.train_every);
      const int interval = std::max(checked("--target-update-interval", target), steps) / between;
      set("--target-update-interval", "target_interval", std::max(1, interval));
    }
    if (!sb3_.exploration_fraction) return;
    const double share = *sb3_.exploration_fraction;
    if (!(share >= 0.0 && share <= 1.0)) throw UsageError("--exploration-fraction must be from 0 to 1");
    const double all = options_.rounds ? static_cast<double>(*options_.rounds) * steps
                                       : static_cast<double>(options_.steps.value_or(kDefaultSteps));
    set("--exploration-fraction", "epsilon_steps",
        static_cast<int>(std::clamp(std::round(share * all), 1.0, static_cast<double>(kLargestCount))));
  }

  void refuse(std::initializer_list<const char*> names) const {
    for (const char* name : names) {
      if (options_.given.contains(name))
        throw UsageError(fmt::format("{} is no setting of {}: omit it", name, options_.algorithm));
    }
  }

  template <typename Value>
  void set(const char* source, const std::string& own, std::optional<Value>& target, Value value) {
    if (target && *target != value) warnings_.push_back(fmt::format("{} {} overrides {}", own, *target, source));
    if (!target) target = value;
  }

  template <typename Value>
  void set(const char* source, const char* setting, Value value) {
    RuleSetting rule = preset_.setting;
    const auto named = [setting](const SettingField& field) { return field.name == setting; };
    if (std::ranges::none_of(fields_of(rule), named)) refuse({source});
    set(source, option_name(setting), given<Value>(setting), value);
  }

  const RulePreset& preset_;
  TrainOptions& options_;
  const Sb3Options& sb3_;
  std::vector<std::string>& warnings_;
};

}  // namespace

void add_sb3_options(CLI::App& command, Sb3Options& options) {
  command.option_defaults()->group("As in Stable-Baselines3 (also --n-epochs, --clip-range, --net-arch and others)");
  add_value(command, "--zoo", options.zoo, "FILE", "hyperparameters from a file of RL Baselines3 Zoo, like ppo.yml");
  add_value(command, "--n-envs", options.n_envs, "N", "environments; unlike with --envs, the round grows with them");
  add_value(command, "--n-steps", options.n_steps, "N", "steps of each environment per round; for dqn, --n-step");
  add_value(command, "--batch-size", options.batch_size, "N", "--minibatch, or for dqn and sac --batch");
  add_value(command, "--ent-coef", options.ent_coef, "X",
            "--entropy-coefficient; for sac the temperature, or auto, or auto_0.1");
  add_value(command, "--train-freq", options.train_freq, "N", "steps of each environment per round (dqn, sac)");
  add_value(command, "--gradient-steps", options.gradient_steps, "N", "updates per round; -1: one a step (dqn, sac)");
  add_value(command, "--target-update-interval", options.target_update_interval, "N",
            "environment steps between copies to the target network (dqn)");
  add_value(command, "--exploration-fraction", options.exploration_fraction, "X",
            "share of the run over which epsilon falls (dqn)");
}

void translate_sb3_options(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings) {
  if (!options.sb3.zoo.empty()) throw UsageError("a file cannot set zoo: give --zoo FILE on the command line");
  Translation translation(preset, options, warnings);
  translation.round();
  translation.batch();
  translation.entropy();
  translation.updates();
}

}  // namespace prl
