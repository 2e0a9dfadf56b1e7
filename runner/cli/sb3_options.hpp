// Stable-Baselines3's options whose meaning depends on the algorithm or on other options. Those that only have another
// name here, such as n_epochs, are spellings (spelling.hpp). sb3_keywords.hpp has the table of both.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
}

namespace prl {

struct RulePreset;
struct TrainOptions;

struct Sb3Options {
  std::optional<int> n_envs;
  std::optional<int> n_steps;
  std::optional<int> batch_size;
  std::optional<int> train_freq;
  std::optional<int> gradient_steps;
  std::optional<int> target_update_interval;
  std::optional<double> exploration_fraction;
  std::optional<std::string> ent_coef;
  std::string zoo;  // Python reads the file before the options are parsed (python_commands.hpp)
  std::optional<std::string> total_target_entropy = {};
  std::optional<std::string> policy = {};
  std::optional<bool> use_rms_prop = {};
  std::optional<bool> ortho_init = {};
  std::optional<float> vf_coef = {};
  std::map<std::string, std::optional<std::string>> unsupported = {};  // by keyword
};

void add_sb3_options(CLI::App& command, Sb3Options& options);

// Warns that prl's option `own` overrides the library's option `source`. Throws UsageError if it was not the user who
// gave `own`, but a resumed checkpoint.
void note_override(const TrainOptions& options, const std::string& own, const std::string& value,
                   std::string_view source, std::vector<std::string>& warnings);

// Sets prl's own options from Stable-Baselines3's. An option that was given stays, with a warning if the two disagree.
// The preset's network must have the environment's sizes. Throws UsageError, also for a value that prl cannot follow.
void translate_sb3_options(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings);

}  // namespace prl
