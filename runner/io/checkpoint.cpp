#include "runner/io/checkpoint.hpp"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "parallel/schedule/delayed_parameters.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/option_table.hpp"
#include "runner/io/measured_progress.hpp"
#include "runner/io/redaction.hpp"
#include "runner/io/run_record.hpp"
#include "runner/io/saved_arguments.hpp"
#include "runner/io/stored_module.hpp"
#include "runner/io/stored_options.hpp"
#include "runner/loop/target_return.hpp"

namespace prl {
namespace {

constexpr const char* kKeptRecurrent = "recurrent states";

// What population based training copies; the rest is the run's own progress.
const std::set<std::string> kOfLearner = {kKeptParameters, "target parameters", "first moment",
                                          "second moment", "mean square",       "updates"};

// The settings that say what a learner's parameters mean. Equal sizes do not show that two networks are the same.
const std::set<std::string> kOfParameters = {"/algorithm",
                                             "/environment",
                                             "/network",
                                             "/network_arg",
                                             "/rescale_actions",
                                             "/hyperparameters/hidden",
                                             "/hyperparameters/policy_hidden",
                                             "/hyperparameters/value_hidden",
                                             "/hyperparameters/activation",
                                             "/hyperparameters/trunk",
                                             "/hyperparameters/recurrent",
                                             "/hyperparameters/sde",
                                             "/hyperparameters/dueling",
                                             "/hyperparameters/normalisation",
                                             "/hyperparameters/normalise_observations",
                                             "/hyperparameters/normalise_rewards"};

Json joined_arguments(const Json& header, const char* key) {
  const std::vector<std::string> arguments = stored_arguments(header, key);
  return arguments.empty() ? Json() : Json(fmt::format("{}", fmt::join(arguments, " ")));
}

Json header_with_options(RunConfiguration c) {
  const ModeDescriptor& mode = c.mode;
  // Exact modes all give the result of a central learner.
  const std::string agreement = name_of(mode.defining_options.empty() ? Agreement::kNone : c.agreement);
  Json header;
  store_options(options_of(c), configuration_json(c), mode, agreement, header);
  header["settings"]["/env_arg"] = joined_arguments(header, "environment_arguments");
  header["settings"]["/network_arg"] = joined_arguments(header, "network_arguments");
  if (c.step_budget > 0) header["options"]["step_budget"] = c.step_budget;
  return header;
}

Json header_of(const RunConfiguration& c, long rounds_done, const TrainingResult& so_far, GrowingLists& lists) {
  const EnvironmentInfo info = environment_of(c).info();
  Json header = header_with_options(c);
  header.update({{"observation_parts", info.observation_parts},
                 {"action_space", info.action_space},
                 {"reached", fmt::format("round {}", rounds_done)},
                 {"rounds_done", rounds_done},
                 {"measured", progress_json(so_far, lists)}});
  // The next restart repeats the same command.
  const bool has_own_learner = c.checkpoint.resumed && c.checkpoint.learner_from.empty();
  if (has_own_learner && c.checkpoint.resumed->ignores_tau()) header["ignores_tau"] = true;
  return header;
}

void write_with_module(const std::filesystem::path& path, const RunConfiguration& c, Json header, RunState& state,
                       const GrowingLists& lists) {
  if (c.network.module != nullptr) add_module(c.network.module->description(), header, state);
  write_checkpoint(path, std::move(header), state, lists);
}

// Whether a run may go on although the setting is another than the file's.
bool may_differ(const std::string& name, CheckpointUse use, const RunConfiguration& c) {
  if (kOfParameters.contains(name)) return false;
  if (use == CheckpointUse::kLearnerFrom || name == "/solved_return") return true;
  // A run of the CPU may go on with --device cuda, which has only autograd. With gSDE, the CPU has none.
  if (name == "/hyperparameters/backpropagation" && (c.network.device != Device::kCpu || c.network.sde)) return true;
  return !c.checkpoint.learner_from.empty() && (name == "/seed" || name.rfind("/hyperparameters/", 0) == 0);
}

bool are_saved_arguments(const std::vector<std::string>& saved, const std::vector<std::string>& given,
                         const RunConfiguration& c) {
  const bool may_have_changed = option_value<bool>(c, "--allow-changed-args");
  const auto is_saved = [may_have_changed](const std::string& one, const std::string& argument) {
    if (may_have_changed || is_credential(argument)) return matches_redacted(without_digests(one), argument);
    return one == redacted(argument) || matches_redacted(one, argument);
  };
  return !saved.empty() && std::ranges::equal(saved, given, is_saved);
}

// Before 0.9.0, a central on-policy learner published its parameters after each rollout, and now it does once a round.
void count_lags_in_rounds(const RunConfiguration& c, TrainingResult& so_far) {
  std::map<long, long> lags;
  for (const auto& [lag, rollouts] : so_far.lags) lags[lag / c.rollouts_per_batch()] += rollouts;
  so_far.lags = std::move(lags);
}

// Of an absolute path, a checkpoint holds only the file's name.
bool has_callable(const Json& saved, const std::string& given) {
  if (!saved.is_string()) return false;
  const auto name = saved.get<std::string>();
  return name.find(kOmitted) != std::string::npos ? is_saved_callable(name, given) : same_environment(name, given);
}

}  // namespace

void add_environments(const SegmentView& segment, int environments, RunState& state) {
  const auto bytes = static_cast<std::size_t>(segment.layout().state_bytes);
  if (bytes == 0) return;
  for (int i = 0; i < segment.count(); ++i) {
    state.add_piece(kKeptEnvironments, std::span(segment.trajectory(i).kept_state, bytes),
                    static_cast<std::size_t>(segment.first() + i) * bytes,
                    static_cast<std::size_t>(environments) * bytes);
    const int size = segment.layout().recurrent_size;
    if (size == 0) continue;
    state.add_piece(kKeptRecurrent, std::span(segment.trajectory(i).last_state, area(size, 1)),
                    area(segment.first() + i, size), area(environments, size));
  }
}

void save_checkpoint(const std::filesystem::path& path, const RunConfiguration& c, long rounds_done,
                     const TrainingResult& so_far, Trainer& rounds, GrowingLists& lists) {
  RunState state;
  rounds.add_state(state);
  write_with_module(path, c, header_of(c, rounds_done, so_far, lists), state, lists);
}

void save_parameters_checkpoint(const std::filesystem::path& path, const RunConfiguration& c, RunStart reached) {
  RunState state;
  state.add(kKeptParameters, std::span(reached.so_far.parameters));
  GrowingLists lists;
  Json header = header_of(c, reached.rounds_done, reached.so_far, lists);
  header["parameters_only"] = true;
  write_with_module(path, c, header, state, lists);
}

Checkpoint::Checkpoint(CheckpointUse use, const RunConfiguration& c)
    : file_(use == CheckpointUse::kResume ? c.settings.resumed : c.settings.learner) {
  bool extended = false;
  bool same_source = false;
  bool same_module = false;
  bool same_arguments = false;
  bool same_module_arguments = false;
  file_->read_header([&](const Json& header) {
    const Json& settings = header.at("settings");
    extended = settings.value("/steps", 0L) < c.steps();
    ignores_tau_ = header.value("ignores_tau", false);
    same_source = has_callable(settings.value("/environment", Json()), c.environment);
    same_module = has_callable(settings.value("/network", Json()), c.module.name);
    const std::vector<std::string> of_environment = stored_arguments(header, "environment_arguments");
    const std::vector<std::string> of_module = stored_arguments(header, "network_arguments");
    if (use == CheckpointUse::kResume && same_source) {
      require_text_arguments(kEnvironmentArgument, of_environment, c.environment_options.arguments);
      require_text_arguments(kNetworkArgument, of_module, c.module.arguments);
    }
    same_arguments = are_saved_arguments(of_environment, c.environment_options.keyword_arguments(), c);
    same_module_arguments = are_saved_arguments(of_module, sorted_keywords(kNetworkArgument, c.module.arguments), c);
    // The probe was compared when the run's module was opened, so the module may have another name.
    if (c.network.module != nullptr && header.contains(Json::json_pointer("/network/probe/cases"))) same_module = true;
    parameters_only_ = header.value("parameters_only", false);
  });
  file_->check_settings(header_with_options(c).at("settings"), [&](const std::string& name) {
    if (same_module && name == "/network") return true;
    if ((same_arguments && name == "/env_arg") || (same_module_arguments && name == "/network_arg")) return true;
    if (ignores_tau_ && (name.ends_with("/tau") || name.ends_with("/polyak_steps"))) return true;
    return (extended && name == "/steps") || (same_source && name == "/environment") || may_differ(name, use, c);
  });
  file_->read_header([&](const Json& header) {
    reached_ = {header.at("rounds_done").get<long>(), progress_from(header.at("measured"))};
    if (c.mode.asynchronous && !header.at("options").contains("min_share")) count_lags_in_rounds(c, reached_.so_far);
    // The search for an episode above another return begins with the resumed run.
    const Json solved_return = c.solved_return ? Json(*c.solved_return) : Json();
    if (header.at("settings").value("/solved_return", Json()) != solved_return) {
      reached_.so_far.first_episode_above.reset();
    }
  });
  environments_ = std::make_shared<EnvironmentStates>();
  if (use == CheckpointUse::kLearnerFrom) return;
  if (reached_.rounds_done < 0 || reached_.rounds_done > c.warmup_rounds + c.rounds)
    file_->refuse("contradicts itself about its rounds");
  auto environments = std::make_shared<EnvironmentStates>();
  environments->steps = static_cast<std::uint64_t>(reached_.rounds_done * c.steps_per_environment());
  if (const std::size_t bytes = file_->size_of(kKeptEnvironments); bytes > 0) {
    if (bytes != area(c.environments, environment_of(c).info().state_bytes)) {
      throw UsageError(fmt::format("{} holds states of another version of {}: resume it with the build that wrote it",
                                   file_->source(), c.environment));
    }
    environments->bytes.resize(bytes);
    environments->bytes_each = bytes / static_cast<std::size_t>(c.environments);
    file_->restore({kKeptEnvironments, 0, bytes, environments->bytes});
    environments->recurrent.resize(area(c.environments, c.network.state_size()));
    RunState of_policy;
    if (c.network.recurrent) of_policy.add(kKeptRecurrent, std::span(environments->recurrent));
    file_->restore(of_policy);
  }
  environments_ = std::move(environments);
}

void Checkpoint::restore(const RunState& state) const {
  if (!parameters_only_) return file_->restore(state);
  for (const RunState::Piece& piece : state.pieces()) {
    if (piece.name == kKeptParameters) file_->restore(piece);
    // Actors that lag behind begin with the same policy.
    if (piece.name == name_of_delayed(0))
      file_->restore({kKeptParameters, 0, file_->size_of(kKeptParameters), piece.bytes});
  }
}

bool Checkpoint::has_parameters(std::span<const float> acting) const {
  const std::size_t whole = file_->size_of(kKeptParameters);
  if (whole == 0 || whole < acting.size_bytes()) return false;
  std::vector<float> saved(acting.size());
  file_->restore({kKeptParameters, 0, whole, std::as_writable_bytes(std::span(saved))});
  return std::ranges::equal(saved, acting);
}

void Checkpoint::hand_over_learner(Trainer& rounds) const {
  RunState state;
  rounds.add_state(state);
  for (const RunState::Piece& piece : state.pieces()) {
    // Actors that lag behind begin with the other's policy as well.
    RunState::Piece taken = piece;
    if (taken.name.starts_with(kDelayedParameters)) {
      taken.name = kKeptParameters;
      taken.whole = rounds.gather_policy().size_bytes();
    }
    if (!kOfLearner.contains(taken.name)) continue;
    if (file_->size_of(taken.name) != taken.whole) {
      throw UsageError(
          fmt::format("{} has another {} than this run: give a checkpoint of the same network and optimiser",
                      file_->source(), taken.name));
    }
    file_->restore(taken);
  }
}

RunConfiguration going_on(RunConfiguration c) {
  if (!c.checkpoint.resume.empty()) c.checkpoint.resumed = std::make_shared<Checkpoint>(CheckpointUse::kResume, c);
  const bool has_own_learner = c.checkpoint.resumed && c.checkpoint.learner_from.empty();
  if (has_own_learner && point_that_holds_target(c, c.checkpoint.resumed->reached().so_far.curve) != nullptr) {
    c.warnings.emplace_back(
        "the resumed run already holds its target: to train on, give a higher --stop-at-return, or none as its value");
  } else if (c.checkpoint.resumed && c.checkpoint.resumed->parameters_only()) {
    c.warnings.emplace_back(
        "the checkpoint of a failed run holds only its parameters: the optimiser with its learning-rate schedule, any "
        "replay buffer and the episodes start anew");
  } else if (resumes_with_new_episodes(c) && environment_of(c).info().state_bytes == 0) {
    c.warnings.push_back(
        fmt::format("the state of {} cannot be saved, so the resumed run starts new episodes", c.environment));
  }
  return c;
}

RunStart reached_before(const RunConfiguration& c) {
  if (!c.checkpoint.resumed) return {};
  RunStart reached = c.checkpoint.resumed->reached();
  reached.so_far.learners_begun_anew += c.mode.optimisers_lost;
  return reached;
}

long rounds_done_before(const RunConfiguration& c) {
  return c.checkpoint.resumed ? c.checkpoint.resumed->reached().rounds_done : 0;
}

bool resumes_with_new_episodes(const RunConfiguration& c) {
  return c.checkpoint.resumed && states_before(c)->bytes_each == 0 && c.episodes_per_round() == 0;
}

std::uint64_t weight_bytes_before(const RunConfiguration& c) {
  return c.checkpoint.resumed ? c.checkpoint.resumed->reached().so_far.communication.of(Purpose::kWeights).bytes : 0;
}

std::shared_ptr<const EnvironmentStates> states_before(const RunConfiguration& c) {
  return c.checkpoint.resumed ? c.checkpoint.resumed->environments() : nullptr;
}

void restore_state(const RunConfiguration& c, const RunState& state) {
  if (c.checkpoint.resumed) c.checkpoint.resumed->restore(state);
}

}  // namespace prl
