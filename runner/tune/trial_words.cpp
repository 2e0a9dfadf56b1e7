#include "runner/tune/trial_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "runner/cli/configure.hpp"
#include "runner/cli/train_request.hpp"
#include "runner/config/spelling.hpp"
#include "runner/tune/search_methods.hpp"

namespace prl {
namespace {

// Seeds of runs that start with another's policy: they must not meet the random numbers of the stage before again.
std::string seed_word(const std::vector<std::string>& words, const Trial& trial) {
  std::uint64_t seed = 1;
  for (const std::string& word : words) {
    if (word.rfind("--seed=", 0) == 0) seed = std::stoull(plain_count(word.substr(7)));
  }
  return fmt::format("--seed={}", seed + static_cast<std::uint64_t>(trial.stage));
}

// Options of the rule that change what a checkpoint has of the learner: its replay, averages and episodes under way.
const std::set<std::string> kOfCheckpoints = {"--n-step", "--replay", "--replay-capacity", "--optimiser", "--episodes"};

// Whether only such options of the rule are drawn, and the seed, that leave the form of a checkpoint as it is.
bool keeps_form_of_checkpoint(const SettingSpace& space) {
  return std::ranges::all_of(space, [](const Dimension& drawn) {
    const bool is_hyperparameter = train_options(Training::kNetwork).find(drawn.option)->is_hyperparameter();
    return drawn.option == "--seed" || (is_hyperparameter && !kOfCheckpoints.contains(drawn.option));
  });
}

// Whether the stages of such a trial can go on from checkpoints, as if it had not been cut.
bool can_be_kept(const SearchPlan& plan, std::vector<std::string> words) {
  const bool copies_learners = plan.kind != SearchKind::kHalving;
  if (copies_learners && !keeps_form_of_checkpoint(plan.space)) return false;
  words.insert(words.begin(), "train");
  try {
    Settings settings = read_train_request(words).settings;
    // These files do not exist yet, so they are named without being read.
    settings.set("--checkpoint", "kept");
    settings.set("--checkpoint-every", 1);
    if (copies_learners) settings.set("--learner-from", "kept");
    return configure(settings).mode.optimisers_lost == 0;
  } catch (const UsageError&) {
    return false;
  }
}

}  // namespace

long rounds_before(const SearchPlan& plan, const Trial& trial) {
  if (!trial.after) return 0;
  if (plan.kind == SearchKind::kPopulation) return std::min(plan.rounds, (*trial.after + 1) * plan.first_rounds);
  return rung_rounds(plan.first_rounds, plan.rounds, plan.reduction)[static_cast<std::size_t>(*trial.after)];
}

TrialWords trial_words(const Study& study, const StudyFolder& folder, const Trial& trial) {
  const SearchPlan& plan = study.plan;
  std::vector<std::string> setting = study.train;
  for (const std::string& word : setting_words(plan.space, trial.setting)) setting.push_back(word);
  TrialWords made;
  made.words = {"train"};
  std::vector<std::string>& words = made.words;
  words.insert(words.end(), setting.begin(), setting.end());
  words.emplace_back("--progress=none");
  words.push_back("--record=" + folder.record_of(trial).string());
  const bool by_best = study.objective == Objective::kBest;
  words.push_back((by_best ? "--save-best-policy=" : "--save-policy=") + folder.policy_of(trial).string());
  if (by_best) words.push_back("--save-policy=" + folder.last_policy_of(trial).string());
  const bool population = plan.kind == SearchKind::kPopulation;
  const bool staged = population || plan.kind == SearchKind::kHalving;
  setting.push_back(fmt::format("--rounds={}", plan.rounds));
  const bool kept = staged && can_be_kept(plan, setting);
  if (population && !kept) {
    words.push_back(fmt::format("--rounds={}", trial.rounds - rounds_before(plan, trial)));
    if (!trial.parent && !trial.after) return made;
    const TrialStage from = trial.parent ? *trial.parent : TrialStage{trial.number, *trial.after};
    // Without a file of its own, the last policy is the one that was ranked.
    const std::filesystem::path last = folder.last_policy_of({from.number, from.stage});
    words.push_back("--initial-policy=" + (exists(last) ? last : folder.policy_of({from.number, from.stage})).string());
    words.push_back(seed_word(setting, trial));
    made.start = TrialStart::kPolicy;
    return made;
  }
  words.push_back(setting.back());
  // With it a checkpoint is due at the end, however many warm-up rounds there were.
  if (population || trial.rounds < plan.rounds) words.push_back(fmt::format("--stop-after={}", trial.rounds));
  if (!kept) return made;
  if (population || trial.rounds < plan.rounds) {
    words.push_back("--checkpoint=" + folder.checkpoint_of(trial).string());
    words.push_back(fmt::format("--checkpoint-every={}", trial.rounds));
  }
  if (trial.after) words.push_back("--resume=" + folder.checkpoint_of({trial.number, *trial.after}).string());
  if (trial.parent) {
    words.push_back("--learner-from=" + folder.checkpoint_of({trial.parent->number, trial.parent->stage}).string());
  }
  if (trial.after || trial.parent) made.start = TrialStart::kCheckpoint;
  return made;
}

}  // namespace prl
