// Says what to do where prl lacks an algorithm, or does not use a part of the observation.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "algorithms/descriptor.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/cli/train_request.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

struct Family {
  std::string_view closest;
  std::string_view missing;  // each name stands between spaces
};

constexpr std::array kFamilies = {Family{"sac", " td3 ddpg d4pg tqc crossq redq droq mpo td7 "},
                                  Family{"dqn, which has --double-q, --dueling, --n-step and --replay prioritised",
                                         " ddqn doubledqn duelingdqn d3qn rainbow c51 qrdqn iqn drqn r2d2 pqn "},
                                  Family{"ppo", " appo ddppo dppo ppo2 ppg rpo grpo "},
                                  Family{"trpo", " acktr npg "},
                                  Family{"impala", " acer "},
                                  Family{"reinforce", " vpg pg "},
                                  Family{"mappo", " maddpg matd3 masac qmix vdn coma happo "}};

// Smaller arrays are often boards or lists of features, which are meant to be flattened.
bool looks_like_image(const std::vector<int>& shape, bool asked_for_images) {
  constexpr int kSideOfNatureCnn = 36;
  constexpr int kSmallestSide = 5;
  const int side = asked_for_images ? kSmallestSide : kSideOfNatureCnn;
  return std::ranges::count_if(shape, [side](int length) { return length >= side; }) >= 2;
}

std::string why_flattened(const RunConfiguration& c) {
  if (!descriptor_of(c.rule).capabilities.images) {
    return fmt::format("{} has no convolutional network: give --images none if you want that, or {}", c.algorithm(),
                       kMeasureOwnTrainer);
  }
  if (c.network.sde) return "a convolutional network has no state-dependent exploration: give --sde false";
  return "only a uint8 Box from 0 to 255 with 2 to 4 axes gets convolutions: return such pixels, which prl divides by "
         "255, or give a CNN as --network, or --images none if it is no image";
}

void warn_of_flattened_images(const Settings& typed, const EnvironmentInfo& info, RunConfiguration& c) {
  const std::string choice = typed.text("--images");
  if (info.observation_parts.empty() || !c.module.name.empty() || choice == "none") return;
  // A saved network has settled which images are flattened.
  if (!c.checkpoint.resume.empty() || !c.initial_policy.empty()) return;
  const bool asked_for_images = choice == "all" || typed.text("--preset").ends_with("atari");
  for (const auto& part : nlohmann::json::parse(info.observation_parts)) {
    if (part.at("kind") != "values" || (choice == "whole" && !part.at("path").empty())) continue;
    const auto shape = part.at("shape").get<std::vector<int>>();
    if (!looks_like_image(shape, asked_for_images && choice != "large")) continue;
    c.warnings.push_back(fmt::format("the {} {} image in the observation is flattened into an MLP, since {}",
                                     fmt::join(shape, "x"), part.value("dtype", ""), why_flattened(c)));
  }
}

}  // namespace

std::string unknown_algorithm(const std::string& name) {
  std::string word = fmt::format(" {} ", plain_words(name));
  std::erase(word, '-');
  for (const auto& [closest, missing] : kFamilies) {
    if (missing.find(word) == std::string_view::npos) continue;
    return fmt::format("prl has no {}: the closest is --algorithm {}; or {}", name, closest, kMeasureOwnTrainer);
  }
  return fmt::format("{} (for another algorithm, {})", unknown_name("--algorithm", name, algorithm_names()),
                     kMeasureOwnTrainer);
}

void warn_of_unused_inputs(const Settings& typed, const EnvironmentInfo& info, RunConfiguration& configuration) {
  warn_of_flattened_images(typed, info, configuration);
  const bool asked_for_masks = typed.text("--algorithm") == "maskable-ppo" || typed.written.contains("--action-masks");
  if (!asked_for_masks || !configuration.environment_options.action_masks || info.masked || info.agents > 0) return;
  configuration.warnings.push_back(
      fmt::format("{} gives no action mask, so every action is allowed: prl takes the mask of discrete actions from a "
                  "method action_masks(), from observation['action_mask'] or from info['action_mask']",
                  configuration.environment));
}

}  // namespace prl
