// The options of CleanRL's ppo.py, ppo_continuous_action.py and dqn.py. Those that only have another name here, such as
// --clip-coef, are spellings (config/spelling.hpp), and those that Stable-Baselines3 has too are in sb3_options.hpp.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
}

namespace prl {

struct RulePreset;
struct RunConfiguration;
struct TrainOptions;

struct CleanRlOptions {
  std::optional<int> num_minibatches;
  std::optional<int> train_frequency;
  std::optional<bool> save_model;
  std::optional<std::string> exp_name;
  std::optional<std::string> torch_deterministic;
  std::map<std::string, std::optional<std::string>> left_out;  // by option
};

void add_cleanrl_options(CLI::App& command, CleanRlOptions& options);

// CleanRL's switches may stand alone. This turns --anneal-lr into --anneal-lr=true, and --no-anneal-lr into
// --anneal-lr=false.
std::vector<std::string> with_values_of_switches(std::vector<std::string> words);

// The words that CleanRL's options add to a command line: the file of --save-model, and the exploration of dqn.py, which
// lasts half of --total-timesteps. `last` has each option's last value, and `written` the names that the user chose.
std::vector<std::string> implied_by_cleanrl_options(std::map<std::string, std::string> last,
                                                    const std::set<std::string>& written);

// Expresses --train-frequency by Stable-Baselines3's options, so call it before those are translated. Throws UsageError.
void translate_train_frequency(TrainOptions& options);

// Applies the other options to a configuration whose rounds have their size. Under --preset cleanrl, PPO keeps
// the number of its minibatches, and rounds --total-timesteps down. Throws UsageError.
void apply_cleanrl_options(const RulePreset& preset, const TrainOptions& options, RunConfiguration& configuration);

}  // namespace prl
