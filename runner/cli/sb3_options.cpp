// Turns Stable-Baselines3's options into prl's own.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "algorithms/networks/network_setting.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/checkpoint_file.hpp"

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

// The keywords that the translation changes or combines.
struct Sb3Counts {
  std::optional<int> n_envs;
  std::optional<int> n_steps;
  std::optional<int> batch_size;
  std::optional<int> train_freq;
  std::optional<int> gradient_steps;
  std::optional<int> target_update_interval;
  std::optional<double> exploration_fraction;
};

class Translation {
 public:
  Translation(const RulePreset& preset, RunConfiguration& configuration)
      : preset_(preset), c_(configuration), settings_(configuration.settings), warnings_(configuration.warnings) {}

  void read_counts() {
    sb3_ = {given<int>("n_envs"),
            given<int>("n_steps"),
            given<int>("batch_size"),
            given<int>("train_freq"),
            given<int>("gradient_steps"),
            given<int>("target_update_interval"),
            given<double>("exploration_fraction")};
  }

  // Takes the keywords that prl has no setting for out of the options, also where another algorithm has one of that name.
  void unsupported() {
    for (const Sb3Keyword& keyword : sb3_keywords()) {
      if (!keyword.only || find_sb3_keyword(c_.algorithm(), keyword.name) != &keyword) continue;
      const std::optional<std::string> text = take(keyword.name);
      const auto equal = [&text](const std::string& value) {
        return plain_words(*text) == value || (as_number(value) && as_number(value) == as_number(*text));
      };
      if (!text || keyword.ignored || equal("none") || std::ranges::any_of(*keyword.only, equal)) continue;
      const char* const instead = keyword.name == "target_kl" ? " and limit the updates with --epochs" : "";
      throw UsageError(
          fmt::format("{} {:.60} changes what is learned, and prl's {} has no such setting: omit it{}, or {}",
                      option_name(keyword.name), *text, c_.algorithm(), instead, kMeasureOwnTrainer));
    }
    for (const Sb3Keyword& keyword : sb3_keywords()) {
      const Option* const option = train_options(Training::kNetwork).find(option_name(keyword.name));
      if (option != nullptr && option->value.type == "VALUE") refuse({option->name.c_str()});
    }
  }

  // net_arch is a spelling of --hidden. Its forms with a dictionary mean what they do in python/prl/sb3_keywords.py.
  void net_arch() {
    const std::optional<std::string> hidden = given<std::string>("hidden");
    if (!hidden || hidden->find_first_of("=:") == std::string::npos) return;
    const NetArch layers = parse_net_arch(*hidden);
    const bool shares = layers.shared != "none";
    if (!shares && layers.policy == layers.value) {
      settings_.set("--hidden", layers.policy);
      return;
    }
    settings_.set("--hidden", layers.shared);
    if (shares) set("--net-arch", "trunk", std::string("shared"));
    set("--net-arch", "policy_hidden", layers.policy);
    set("--net-arch", "value_hidden", layers.value);
  }

  void policy() {
    if (const auto orthogonal = given<bool>("ortho_init")) set("--ortho-init", "uniform_initialisation", !*orthogonal);
    if (const auto rmsprop = given<bool>("use_rms_prop")) {
      set("--use-rms-prop", "optimiser", std::string(*rmsprop ? "rmsprop" : "adam"));
    }
    const std::string name = settings_.text("--policy");
    // A net_arch of two lists leaves no common layer. An LSTM needs one, and a CNN keeps the one that it shares.
    const bool recurrent = name.ends_with("LstmPolicy") || given<std::string>("recurrent") == "lstm";
    if (given<std::string>("hidden") == "none" && settings_.has("--policy") &&
        (recurrent || preset_.network.shared_trunk)) {
      settings_.erase("--hidden");
    }
    if (!settings_.has("--policy")) return;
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
    require(name == own || name == "MultiInputPolicy" || !c_.module.name.empty(),
            fmt::format("prl has no {} for the observations of {}: give --policy {}{}, or your own as --network", name,
                        c_.environment, own, preset_.network.image ? ", or flatten them with --images none" : ""));
    if (name != "CnnPolicy" || !c_.module.name.empty()) return;
    const bool has_layers = given<std::string>("hidden").has_value();
    require(has_layers || preset_.name.ends_with("atari"),
            fmt::format("--preset {} has other layers than CnnPolicy: give --preset sb3-atari, or --hidden 512",
                        preset_.name));
    require(!has_layers || !settings_.written.contains("--net-arch") || given<std::string>("policy_hidden"),
            "--net-arch would replace the 512 units that a CnnPolicy keeps: give the layers behind them as "
            "--policy-hidden and --value-hidden");
  }

  void library_defaults() {
    if (!preset_.name.starts_with("sb3-") && (preset_.name != "zoo" || preset_.caveat.empty())) return;
    const bool sized = sb3_.n_steps || given<int>("steps_per_round");
    if (c_.algorithm() == "trpo") {
      if (sb3_.n_steps && !sb3_.n_envs && !settings_.has("--envs")) sb3_.n_envs = 1;
      if (sb3_.n_envs && !sized) sb3_.n_steps = kStepsOfTrpo;
    }
    if (c_.algorithm() == "dqn" && !sb3_.exploration_fraction && !given<int>("epsilon_steps")) {
      sb3_.exploration_fraction = kExplorationFraction;
    }
    if (c_.algorithm() == "ppo" && settings_.text("--policy").ends_with("LstmPolicy")) {
      if (!sized) sb3_.n_steps = kStepsAndBatchOfRecurrentPpo;
      if (!sb3_.batch_size && !given<int>("minibatch")) sb3_.batch_size = kStepsAndBatchOfRecurrentPpo;
    }
  }

  void round() {
    const int preset_environments = preset_.environments > 0 ? preset_.environments : RunConfiguration().environments;
    if (sb3_.n_envs) set_option("--n-envs", "--envs", checked("--n-envs", *sb3_.n_envs));
    c_.environments = given<int>("envs").value_or(preset_environments);
    // For algorithms with a replay buffer, n_steps is the length of the n-step returns.
    if (sb3_.n_steps && replays()) set("--n-steps", setting_of("n_steps", "n_step"), *sb3_.n_steps);
    const char* const name = replays() ? "--train-freq" : "--n-steps";
    const std::optional<int> each = replays() ? sb3_.train_freq : sb3_.n_steps;
    if (!each && (!sb3_.n_envs || given<int>("steps_per_round") || needs_of(preset_.setting).episodes > 0)) return;
    const long steps = checked(name, each.value_or(std::max(1, preset_.steps_per_round / preset_environments)));
    set_option(name, "--steps-per-round", checked(name, steps * c_.environments));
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
    const int rollout = std::max(1, round_steps() / std::max(1, c_.environments));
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
    if (!settings_.has("--total-target-entropy")) {
      if (!each || actions == 1.0F || !c_.checkpoint.resume.empty()) return;
      warnings_.push_back(
          fmt::format("target_entropy {} counts for each of {} actions; Stable-Baselines3's is of all together, as is "
                      "total_target_entropy",
                      *each, actions));
      return;
    }
    const std::string text = settings_.text("--total-target-entropy");
    const std::optional<float> total = text == "auto" ? -actions : as_number(text);
    if (!total) throw UsageError(fmt::format("--total-target-entropy cannot be '{}': give a number or auto", text));
    set("--total-target-entropy", "target_entropy", *total / actions);
    if (!settings_.written.contains("--target_entropy") || each || text == "auto" || actions == 1.0F) return;
    warnings_.push_back(
        fmt::format("--target_entropy {} counts for all {} actions together, as in Stable-Baselines3, which is {:.3g} "
                    "for each; --target-entropy counts for each action",
                    *total, actions, *total / actions));
  }

  // CleanRL's coefficient multiplies half of the squared error.
  void value_coefficient() {
    const std::optional<float> theirs = given<float>("vf_coef");
    if (!theirs) return;
    set("--vf-coef", "value_coefficient", preset_.name == "cleanrl" ? *theirs / 2 : *theirs);
  }

  void entropy() {
    if (!settings_.has("--ent-coef")) return;
    const std::string text = settings_.text("--ent-coef");
    if (c_.algorithm() != "sac") return set("--ent-coef", "entropy_coefficient", number_in(text, text));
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
  bool replays() const { return c_.algorithm() == "dqn" || c_.algorithm() == "sac"; }

  int round_steps() const {
    return given<int>("steps_per_round").value_or(std::max(preset_.steps_per_round, c_.environments));
  }

  // `otherwise` is for the algorithms that Stable-Baselines3 does not have.
  const char* setting_of(const char* name, const char* otherwise) const {
    const Sb3Keyword* const keyword = find_sb3_keyword(c_.algorithm(), name);
    return keyword != nullptr ? keyword->sets.c_str() : otherwise;
  }

  std::optional<std::string> take(const std::string& keyword) {
    const std::string option = known_spelling(option_name(keyword), train_options(Training::kNetwork).names());
    std::optional<std::string> text = settings_.get<std::string>(option);
    settings_.erase(option);
    return text;
  }

  template <typename Value>
  std::optional<Value> given(const char* setting) const {
    return settings_.get<Value>(option_name(setting));
  }

  // The tau that the run must keep, if it resumes one.
  std::optional<float> stored_tau() const {
    std::optional<float> tau;
    if (!keeps_stored_settings(settings_)) return tau;
    settings_.resumed->read_header([&tau](const Json& header) {
      const Json stored = header.at("settings").value("/hyperparameters/tau", Json());
      if (stored.is_number()) tau = stored.get<float>();
    });
    return tau;
  }

  // Stable-Baselines3 moves SAC's targets in a round's updates 0, n, 2n and so on. prl moves them in every update.
  void sac_target(const SacSetting& preset, int steps) {
    const int interval = checked("--target-update-interval", sb3_.target_update_interval.value_or(1));
    const float theirs = given<float>("tau").value_or(preset.tau);
    if (interval == 1 || !(theirs >= 0.0F && theirs <= 1.0F)) return;
    const auto each_step = static_cast<double>(given<float>("updates_per_step").value_or(preset.updates_per_step));
    const double updates = std::max(1.0, std::round(each_step * steps));
    const double moves = std::ceil(updates / interval);
    // This tau comes from the checkpoint, or the release that wrote the checkpoint left the interval out.
    if (stored_tau() == theirs) {
      const bool is_unconverted = settings_.written.contains("--tau") || theirs == preset.tau;
      if (is_unconverted && moves < updates) warnings_.push_back(kept_setting_warning("tau", number_text(theirs)));
      return;
    }
    require(theirs < 1.0F || moves == updates,
            "sac moves its targets in every update, so tau 1 would leave it without any: give a --tau like 0.005 in "
            "place of --target-update-interval");
    const auto tau = static_cast<float>(1.0 - std::pow(1.0 - static_cast<double>(theirs), moves / updates));
    settings_.set("--tau", tau);
    warnings_.push_back(
        fmt::format("target_update_interval {} moves the targets in {} of a round's {} updates: prl moves them as far, "
                    "with tau {:.3g} in every update",
                    interval, moves, updates, tau));
  }

  // `updates` is 0 where the preset's ratio stays.
  void dqn_schedule(const DqnSetting& preset, int steps, int updates) {
    const std::optional<int> every = given<int>("train_every");
    if (updates > 0 && !every && steps % updates != 0) {
      throw UsageError(fmt::format(
          "--gradient-steps {} does not divide the {} steps of a round: dqn updates every whole number of steps",
          updates, steps));
    }
    if (updates > 0 && (!every || sb3_.gradient_steps)) set("--gradient-steps", "train_every", steps / updates);
    // Validation refuses values below 1.
    const int between = std::max(1, given<int>("train_every").value_or(preset.train_every));
    if (sb3_.target_update_interval || (updates > 0 && !settings_.has("--target-interval"))) {
      // Stable-Baselines3 copies the target network after whole steps of all environments, and at most once a round.
      const int target = checked("--target-update-interval",
                                 sb3_.target_update_interval.value_or(preset.target_interval * preset.train_every));
      const int environments = std::max(1, c_.environments);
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
    const std::optional<double> rounds = given<double>("rounds");
    const double all = rounds ? *rounds * steps : given<double>("steps").value_or(preset_.steps);
    set("--exploration-fraction", "epsilon_steps",
        static_cast<int>(std::clamp(std::round(share * all), 1.0, static_cast<double>(kLargestCount))));
  }

  void refuse(std::initializer_list<const char*> names) const {
    for (const char* name : names) {
      if (settings_.given(name)) throw UsageError(fmt::format("{} is no setting of {}: omit it", name, c_.algorithm()));
    }
  }

  template <typename Value>
  void set_option(const char* source, const std::string& own, const Value& value) {
    settings_.imply(own, value);
    if (settings_.get<Value>(own) != value) note_override(own, settings_.text(own), source, c_);
  }

  template <typename Value>
  void set(const char* source, const char* setting, const Value& value) {
    RuleSetting rule = preset_.setting;
    NetworkSpec network;
    const auto named = [setting](const SettingField& field) { return field.name == setting; };
    if (std::ranges::none_of(fields_of(rule), named) && std::ranges::none_of(fields_of(network), named)) {
      refuse({source});
    }
    set_option(source, option_name(setting), value);
  }

  const RulePreset& preset_;
  RunConfiguration& c_;
  Settings& settings_;
  std::vector<std::string>& warnings_;
  Sb3Counts sb3_;
};

}  // namespace

void note_override(const std::string& own, const std::string& value, std::string_view source, RunConfiguration& c) {
  // A run that is lengthened keeps its schedule of exploration.
  require(!c.settings.is_from(own, Source::kCheckpoint) || source == "--exploration-fraction",
          fmt::format("{0} differs from the checkpoint's {1} {2}: omit {0}, or give {1} {2}", source, own, value));
  c.warnings.push_back(fmt::format("{} {} overrides {}", own, value, source));
}

void translate_sb3_options(const RulePreset& preset, RunConfiguration& c) {
  require(!c.settings.has("--zoo"), "a file cannot set zoo: give --zoo FILE on the command line");
  Translation translation(preset, c);
  translation.unsupported();
  translation.read_counts();
  translation.net_arch();
  translation.policy();
  translation.library_defaults();
  translation.round();
  translation.batch();
  translation.value_coefficient();
  translation.entropy();
  translation.target_entropy();
  settle_soft_target(preset, c);
  translation.updates();
}

}  // namespace prl
