#include "runner/cli/sb3_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "algorithms/networks/network_setting.hpp"
#include "runner/cli/add_option.hpp"
#include "runner/cli/soft_target.hpp"
#include "runner/cli/stored_settings.hpp"
#include "runner/cli/train_options.hpp"
#include "runner/config/sb3_keywords.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

constexpr long kLargestCount = 1'000'000'000;
// Defaults that a preset cannot hold, since they scale with other options or belong to one policy class.
constexpr double kExplorationFraction = 0.1;
constexpr int kStepsOfTrpo = 2048;
constexpr int kStepsAndBatchOfRecurrentPpo = 128;

int checked(const char* option, long value, long least = 1) {
  if (value >= least && value <= kLargestCount) return static_cast<int>(value);
  throw UsageError(fmt::format("{} comes to {}: it must be from {} to {}", option, value, least, kLargestCount));
}

std::optional<float> as_number(std::string_view text) {
  float value = 0.0F;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  return error == std::errc{} && end == text.end() ? std::optional(value) : std::nullopt;
}

float number_in(std::string_view text, const std::string& given) {
  if (const std::optional<float> value = as_number(text)) return *value;
  throw UsageError(fmt::format("--ent-coef cannot be '{}': give a number, or for sac also auto or auto_0.1", given));
}

// The value of one of prl's own settings, or nothing if the option was not given.
template <typename Value>
std::optional<std::string> taken_text(std::optional<Value>& option) {
  const std::optional<Value> value = std::exchange(option, std::nullopt);
  return value ? std::optional(fmt::format("{}", *value)) : std::nullopt;
}

class Translation {
 public:
  Translation(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings)
      : preset_(preset), options_(options), sb3_(options.sb3), warnings_(warnings) {}

  // Takes the keywords that prl has no setting for out of the options, also where another algorithm has one of that name.
  void unsupported() {
    for (const Sb3Keyword& keyword : sb3_keywords()) {
      if (!keyword.only || find_sb3_keyword(options_.algorithm, keyword.name) != &keyword) continue;
      const std::optional<std::string> text = take(keyword.name);
      const auto equal = [&text](const std::string& value) {
        return plain_words(*text) == value || (as_number(value) && as_number(value) == as_number(*text));
      };
      if (!text || keyword.ignored || equal("none") || std::ranges::any_of(*keyword.only, equal)) continue;
      const char* const instead = keyword.name == "target_kl" ? " and limit the updates with --epochs" : "";
      throw UsageError(
          fmt::format("{} {:.60} changes what is learned, and prl's {} has no such setting: omit it{}, or {}",
                      option_name(keyword.name), *text, options_.algorithm, instead, kMeasureOwnTrainer));
    }
    for (const auto& [name, text] : sb3_.unsupported) refuse({option_name(name).c_str()});
  }

  // net_arch is a spelling of --hidden. Its forms with a dictionary mean what they do in python/prl/sb3_keywords.py.
  void net_arch() {
    std::optional<std::string>& hidden = given<std::string>("hidden");
    if (!hidden || hidden->find_first_of("=:") == std::string::npos) return;
    const NetArch layers = parse_net_arch(*hidden);
    const bool shares = layers.shared != "none";
    if (!shares && layers.policy == layers.value) {
      hidden = layers.policy;
      return;
    }
    hidden = layers.shared;
    if (shares) set("--net-arch", "trunk", std::string("shared"));
    set("--net-arch", "policy_hidden", layers.policy);
    set("--net-arch", "value_hidden", layers.value);
  }

  void policy() {
    if (sb3_.ortho_init) set("--ortho-init", "uniform_initialisation", !*sb3_.ortho_init);
    if (sb3_.use_rms_prop) set("--use-rms-prop", "optimiser", std::string(*sb3_.use_rms_prop ? "rmsprop" : "adam"));
    // A net_arch of two lists leaves no common layer. An LSTM needs one, and a CNN keeps the one that it shares.
    const bool recurrent =
        (sb3_.policy && sb3_.policy->ends_with("LstmPolicy")) || given<std::string>("recurrent") == "lstm";
    if (given<std::string>("hidden") == "none" && sb3_.policy && (recurrent || preset_.network.shared_trunk)) {
      given<std::string>("hidden").reset();
    }
    if (!sb3_.policy) return;
    const std::string& name = *sb3_.policy;
    if (!name.ends_with("Policy")) {
      throw UsageError(fmt::format("--policy '{}' is no class like MlpPolicy: give a file as --initial-policy", name));
    }
    if (name.ends_with("LstmPolicy")) {
      set("--policy", "recurrent", std::string("lstm"));
      require(given<bool>("sde") != true,
              fmt::format("prl has no gSDE with an LSTM: give --use-sde false and a --log-std-init for actions, such "
                          "as 0, or {}",
                          kMeasureOwnTrainer));
      warnings_.push_back(fmt::format(
          "policy {}: prl's LSTM stands behind the hidden layers and is as wide as the last of them", name));
      return;
    }
    const char* const own = preset_.network.image ? "CnnPolicy" : "MlpPolicy";
    require(name == own || name == "MultiInputPolicy" || !options_.base.module.name.empty(),
            fmt::format("prl has no {} for the observations of {}: give --policy {}{}, or your own as --network", name,
                        options_.base.environment, own,
                        preset_.network.image ? ", or flatten them with --images none" : ""));
    if (name != "CnnPolicy" || !options_.base.module.name.empty()) return;
    const bool has_layers = given<std::string>("hidden").has_value();
    require(has_layers || preset_.name.ends_with("atari"),
            fmt::format("--preset {} has other layers than CnnPolicy: give --preset sb3-atari, or --hidden 512",
                        preset_.name));
    require(!has_layers || !options_.written.contains("--net-arch") || given<std::string>("policy_hidden"),
            "--net-arch would replace the 512 units that a CnnPolicy keeps: give the layers behind them as "
            "--policy-hidden and --value-hidden");
  }

  void library_defaults() {
    if (!preset_.name.starts_with("sb3-") && (preset_.name != "zoo" || preset_.caveat.empty())) return;
    const bool sized = sb3_.n_steps || options_.steps_per_round;
    if (options_.algorithm == "trpo") {
      if (sb3_.n_steps && !sb3_.n_envs && !options_.given.contains("--envs")) sb3_.n_envs = 1;
      if (sb3_.n_envs && !sized) sb3_.n_steps = kStepsOfTrpo;
    }
    if (options_.algorithm == "dqn" && !sb3_.exploration_fraction && !given<int>("epsilon_steps")) {
      sb3_.exploration_fraction = kExplorationFraction;
    }
    if (options_.algorithm == "ppo" && sb3_.policy && sb3_.policy->ends_with("LstmPolicy")) {
      if (!sized) sb3_.n_steps = kStepsAndBatchOfRecurrentPpo;
      if (!sb3_.batch_size && !given<int>("minibatch")) sb3_.batch_size = kStepsAndBatchOfRecurrentPpo;
    }
  }

  void round() {
    const int preset_environments = preset_.environments > 0 ? preset_.environments : RunConfiguration().environments;
    std::optional<int> environments;
    if (options_.given.contains("--envs")) environments = options_.base.environments;
    if (sb3_.n_envs) set("--n-envs", "--envs", environments, checked("--n-envs", *sb3_.n_envs));
    if (environments) options_.given.insert("--envs");
    options_.base.environments = environments.value_or(preset_environments);
    // For algorithms with a replay buffer, n_steps is the length of the n-step returns.
    if (sb3_.n_steps && replays()) set("--n-steps", setting_of("n_steps", "n_step"), *sb3_.n_steps);
    const char* const name = replays() ? "--train-freq" : "--n-steps";
    const std::optional<int> each = replays() ? sb3_.train_freq : sb3_.n_steps;
    if (!each && (!sb3_.n_envs || options_.steps_per_round || needs_of(preset_.setting).episodes > 0)) return;
    const long steps = checked(name, each.value_or(std::max(1, preset_.steps_per_round / preset_environments)));
    set(name, "--steps-per-round", options_.steps_per_round, checked(name, steps * options_.base.environments));
  }

  void batch() {
    if (!sb3_.batch_size) return;
    if (preset_.name == "cleanrl" && !replays()) {
      require(*sb3_.batch_size == round_steps(),
              fmt::format("CleanRL's --batch-size is the whole round, which has {} steps: omit it, and give "
                          "--num-minibatches or --minibatch",
                          round_steps()));
      return;
    }
    const int size = *sb3_.batch_size;
    set("--batch-size", setting_of("batch_size", "minibatch"), size);
    if (replays() || size < 1 || size >= round_steps()) return;
    const int rollout = std::max(1, round_steps() / std::max(1, options_.base.environments));
    if (given<std::string>("recurrent") == "lstm" && size % rollout != 0) {
      warnings_.push_back(
          fmt::format("batch_size {}: an LSTM's minibatches are whole rollouts of {} steps", size, rollout));
    } else if (round_steps() % size != 0) {
      warnings_.push_back(fmt::format(
          "batch_size {} does not divide the {} steps of a round, so prl makes all minibatches equally smaller", size,
          round_steps()));
    }
  }

  void target_entropy() {
    const auto actions = static_cast<float>(preset_.network.head_size);
    const std::optional<float> each = given<float>("target_entropy");
    if (!sb3_.total_target_entropy) {
      if (!each || actions == 1.0F || !options_.base.checkpoint.resume.empty()) return;
      warnings_.push_back(
          fmt::format("target_entropy {} counts for each of {} actions; Stable-Baselines3's is of all together, as is "
                      "total_target_entropy",
                      *each, actions));
      return;
    }
    const std::string& text = *sb3_.total_target_entropy;
    const std::optional<float> total = text == "auto" ? -actions : as_number(text);
    if (!total) throw UsageError(fmt::format("--total-target-entropy cannot be '{}': give a number or auto", text));
    set("--total-target-entropy", "target_entropy", *total / actions);
    if (!options_.given.contains("--target_entropy") || each || text == "auto" || actions == 1.0F) return;
    warnings_.push_back(
        fmt::format("--target_entropy {} counts for all {} actions together, as in Stable-Baselines3, which is {:.3g} "
                    "for each; --target-entropy counts for each action",
                    *total, actions, *total / actions));
  }

  // CleanRL's coefficient multiplies half of the squared error.
  void value_coefficient() {
    if (!sb3_.vf_coef) return;
    set("--vf-coef", "value_coefficient", preset_.name == "cleanrl" ? *sb3_.vf_coef / 2 : *sb3_.vf_coef);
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
    if (dqn == nullptr) refuse({"--exploration-fraction"});
    if (!replays()) return refuse({"--target-update-interval", "--train-freq", "--gradient-steps"});
    const int steps = round_steps();
    const bool reshaped = sb3_.n_envs || sb3_.train_freq || sb3_.gradient_steps;
    const double each_step = dqn != nullptr ? 1.0 / dqn->train_every : static_cast<double>(sac->updates_per_step);
    const long usual = std::max(1L, std::lround(each_step * preset_.steps_per_round));
    const long asked = sb3_.gradient_steps ? *sb3_.gradient_steps : usual;
    const int count = checked("--gradient-steps", asked == -1 ? steps : asked);
    if (sac != nullptr && reshaped) {
      set("--gradient-steps", "updates_per_step", static_cast<float>(count) / static_cast<float>(steps));
    }
    if (sac != nullptr) sac_target(*sac, steps);
    if (dqn != nullptr) dqn_schedule(*dqn, steps, reshaped ? count : 0);
  }

 private:
  bool replays() const { return options_.algorithm == "dqn" || options_.algorithm == "sac"; }

  int round_steps() const {
    return options_.steps_per_round.value_or(std::max(preset_.steps_per_round, options_.base.environments));
  }

  // `otherwise` is for the algorithms that Stable-Baselines3 does not have.
  const char* setting_of(const char* name, const char* otherwise) const {
    const Sb3Keyword* const keyword = find_sb3_keyword(options_.algorithm, name);
    return keyword != nullptr ? keyword->sets.c_str() : otherwise;
  }

  std::optional<std::string> take(const std::string& name) {
    options_.given.erase(option_name(name));
    if (name == "n_steps") return taken_text(sb3_.n_steps);
    for (auto& [setting, value] : options_.settings) {
      if (known_spelling(name, {setting}) != setting || !std::visit([](auto& one) { return one.has_value(); }, value))
        continue;
      return std::visit([](auto& one) { return taken_text(one); }, value);
    }
    const auto found = sb3_.unsupported.find(name);
    return found == sb3_.unsupported.end() ? std::nullopt : found->second;
  }

  // Options that a program has filled in without a command line have no entries.
  template <typename Value>
  std::optional<Value>& given(const char* setting) {
    return std::get<std::optional<Value>>(options_.settings.try_emplace(setting, std::optional<Value>()).first->second);
  }

  // Stable-Baselines3 moves SAC's targets in a round's updates 0, n, 2n and so on. prl moves them in every update.
  void sac_target(const SacSetting& preset, int steps) {
    const int interval = checked("--target-update-interval", sb3_.target_update_interval.value_or(1));
    std::optional<float>& tau = given<float>("tau");
    const float theirs = tau.value_or(preset.tau);
    if (interval == 1 || !(theirs >= 0.0F && theirs <= 1.0F)) return;
    const auto each_step = static_cast<double>(given<float>("updates_per_step").value_or(preset.updates_per_step));
    const double updates = std::max(1.0, std::round(each_step * steps));
    const double moves = std::ceil(updates / interval);
    // This tau comes from the checkpoint, or the release that wrote the checkpoint left the interval out.
    if (stored_setting(options_.base.checkpoint, "tau") == theirs) {
      const bool is_unconverted = options_.written.contains("--tau") || theirs == preset.tau;
      if (is_unconverted && moves < updates) warnings_.push_back(kept_setting_warning("tau", theirs));
      return;
    }
    require(theirs < 1.0F || moves == updates,
            "sac moves its targets in every update, so tau 1 would leave it without any: give a --tau like 0.005 in "
            "place of --target-update-interval");
    tau = static_cast<float>(1.0 - std::pow(1.0 - static_cast<double>(theirs), moves / updates));
    warnings_.push_back(
        fmt::format("target_update_interval {} moves the targets in {} of a round's {} updates: prl moves them as far, "
                    "with tau {:.3g} in every update",
                    interval, moves, updates, *tau));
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
    const int between = std::max(1, every.value_or(preset.train_every));  // validation refuses values below 1
    if (sb3_.target_update_interval || (updates > 0 && !options_.given.contains("--target-interval"))) {
      // Stable-Baselines3 copies the target network after whole steps of all environments, and at most once a round.
      const int target = checked("--target-update-interval",
                                 sb3_.target_update_interval.value_or(preset.target_interval * preset.train_every));
      const int environments = std::max(1, options_.base.environments);
      const int their_period = std::max(target - target % environments, environments);
      const int period = std::max(their_period, steps);
      const int interval = std::max(1, period / between);
      set("--target-update-interval", "target_interval", interval);
      // Unlike a copy, a soft update that is repeated within a round moves the target further each time.
      if (given<float>("tau").value_or(preset.tau) < 1.0F && given<int>("target_interval") == interval) {
        set("--target-update-interval", "polyak_steps",
            static_cast<float>(interval * between) / static_cast<float>(their_period));
      }
      if (sb3_.target_update_interval && steps > 0 && period % steps != 0) {
        warnings_.push_back(fmt::format(
            "target_update_interval {} is no multiple of the {} steps of a round: prl copies after every {} updates",
            target, steps, interval));
      }
    }
    if (!sb3_.exploration_fraction) return;
    const double share = *sb3_.exploration_fraction;
    if (!(share >= 0.0 && share <= 1.0)) throw UsageError("--exploration-fraction must be from 0 to 1");
    const double all = options_.rounds ? static_cast<double>(*options_.rounds) * steps
                                       : static_cast<double>(options_.steps.value_or(preset_.steps));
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
  void set(const char* source, const std::string& own, std::optional<Value>& target, const Value& value) {
    if (!target) target = value;
    if (*target != value) note_override(options_, own, fmt::format("{}", *target), source, warnings_);
  }

  template <typename Value>
  void set(const char* source, const char* setting, const Value& value) {
    RuleSetting rule = preset_.setting;
    NetworkSpec network;
    const auto named = [setting](const SettingField& field) { return field.name == setting; };
    if (std::ranges::none_of(fields_of(rule), named) && std::ranges::none_of(fields_of(network), named))
      refuse({source});
    set(source, option_name(setting), given<Value>(setting), value);
  }

  const RulePreset& preset_;
  TrainOptions& options_;
  Sb3Options& sb3_;
  std::vector<std::string>& warnings_;
};

}  // namespace

void note_override(const TrainOptions& options, const std::string& own, const std::string& value,
                   std::string_view source, std::vector<std::string>& warnings) {
  // A spawned actor does not know what was written, and its learner has checked the same options.
  const bool is_stored = keeps_stored_settings(options.base.checkpoint) && !options.written.contains(own) &&
                         options.base.spawn.place.empty();
  // A run that is lengthened keeps its schedule of exploration.
  require(!is_stored || source == "--exploration-fraction",
          fmt::format("{0} differs from the checkpoint's {1} {2}: omit {0}, or give {1} {2}", source, own, value));
  warnings.push_back(fmt::format("{} {} overrides {}", own, value, source));
}

void add_sb3_options(CLI::App& command, Sb3Options& options) {
  command.option_defaults()->group("As in Stable-Baselines3 (also --n-epochs, --clip-range, --net-arch and others)");
  add_value(command, "--zoo", options.zoo, "FILE", "hyperparameters from a file of RL Baselines3 Zoo, like ppo.yml");
  add_value(command, "--n-envs", options.n_envs, "N", "environments; unlike with --envs, the round grows with them");
  add_value(command, "--n-steps", options.n_steps, "N", "steps of each environment per round; for dqn, --n-step");
  add_value(command, "--batch-size", options.batch_size, "N", "--minibatch, or for dqn and sac --batch");
  add_value(command, "--ent-coef", options.ent_coef, "X",
            "--entropy-coefficient; for sac the temperature, or auto, or auto_0.1");
  add_value(command, "--vf-coef", options.vf_coef, "X", "--value-coefficient; twice that with --preset cleanrl");
  add_value(command, "--train-freq", options.train_freq, "N", "steps of each environment per round (dqn, sac)");
  add_value(command, "--gradient-steps", options.gradient_steps, "N", "updates per round; -1: one a step (dqn, sac)");
  add_value(command, "--target-update-interval", options.target_update_interval, "N",
            "environment steps between updates of the target network (dqn); for sac, updates between them");
  add_value(command, "--exploration-fraction", options.exploration_fraction, "X",
            "share of the run over which epsilon falls (dqn)");
  add_value(command, "--total-target-entropy", options.total_target_entropy, "X",
            "target entropy of all actions together, or auto; also --target_entropy, with the underscore (sac)");
  add_value(command, "--policy", options.policy, "CLASS",
            "MlpPolicy or another; makes sb3-defaults the default preset");
  add_value(command, "--ortho-init", options.ortho_init, "true|false", "the opposite of --uniform-initialisation");
  add_value(command, "--use-rms-prop", options.use_rms_prop, "true|false", "false means --optimiser adam (a2c)");
  std::vector<std::string> names;
  for (const CLI::Option* option : command.get_options()) names.push_back(option->get_name());
  command.option_defaults()->group("Of Stable-Baselines3, and refused unless they have this value");
  for (const Sb3Keyword& keyword : sb3_keywords()) {
    const std::string name = option_name(keyword.name);
    if (!keyword.only || command.get_option_no_throw(known_spelling(name, names)) != nullptr) continue;
    const std::string value = keyword.only->empty() ? "None" : keyword.only->front();
    add_value(command, name, options.unsupported[keyword.name], "VALUE",
              keyword.ignored ? "any, since it does not change what is learned" : value);
  }
}

void translate_sb3_options(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings) {
  if (!options.sb3.zoo.empty()) throw UsageError("a file cannot set zoo: give --zoo FILE on the command line");
  Translation translation(preset, options, warnings);
  translation.unsupported();
  translation.net_arch();
  translation.policy();
  translation.library_defaults();
  translation.round();
  translation.batch();
  translation.value_coefficient();
  translation.entropy();
  translation.target_entropy();
  settle_soft_target(preset, options, warnings);
  translation.updates();
}

}  // namespace prl
