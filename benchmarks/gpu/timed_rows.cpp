#include "benchmarks/gpu/timed_rows.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

#include "benchmarks/gpu/kernels/transfer_run.hpp"
#include "benchmarks/gpu/rows.hpp"
#include "envs/tabular/random_mdp.hpp"

namespace prl::gpu {
namespace {

using Rows = std::vector<TimedRow>;

// The problem sizes to time. The CPU version of a kernel gets one small size, which only tests the code.
std::vector<int> sizes(const Place& place, int on_host, std::vector<int> on_device) {
  return place.host ? std::vector{on_host} : std::move(on_device);
}

std::string of_environments(std::string_view environment, int count) {
  return std::string("/").append(environment) + "/environments:" + std::to_string(count);
}

enum class Part : std::uint8_t { kCollect, kAdvantages, kCopy };

TimedRow rollout_row(const Place& place, const std::string& name, const PolicyRolloutSetting& setting, int width,
                     Part part = Part::kCollect) {
  const auto prepare = [=]() -> Launch {
    const NetworkLayout layout = network_of(find_environment(setting.environment)->info(), width);
    const std::shared_ptr run = place.rollouts(setting, layout);
    const auto collect = [run, parameters = parameters_of(layout)] { return run->collect(parameters.data()); };
    if (part == Part::kCollect) return {collect, std::string(run->arithmetic())};
    collect();
    if (part == Part::kAdvantages) return {[run] { return run->generalised_advantage(0.99F, 0.95F).seconds; }};
    return {[run] {
      const auto begin = std::chrono::steady_clock::now();
      (void)run->segment();
      return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
    }};
  };
  return {name + of_environments(setting.environment, setting.environments), "steps/s",
          static_cast<double>(setting.environments) * setting.steps, prepare};
}

void add_environment(const Place& place, std::string_view name, Rows& rows) {
  const int steps = place.host ? 20 : 1000;
  for (const int count : sizes(place, 1'024, {16'384, 131'072, 1'048'576, 4'194'304})) {
    rows.push_back({"random_steps" + of_environments(name, count), "steps/s", static_cast<double>(count) * steps, [=] {
                      return Launch{
                          [steps, run = std::shared_ptr(place.random_steps(name, count))] { return run->take(steps); }};
                    }});
  }
  for (const int count : sizes(place, 128, {4'096, 32'768, 131'072})) {
    const PolicyRolloutSetting setting{name, kSeed, count, place.host ? 4 : 128};
    rows.push_back(rollout_row(place, "rollout_64x64", setting, 64));
    rows.push_back(rollout_row(place, "generalised_advantage", setting, 64, Part::kAdvantages));
    rows.push_back(rollout_row(place, "copy_to_host", setting, 64, Part::kCopy));
  }
  for (const int count : sizes(place, 64, {4'096, 16'384, 32'768, 131'072})) {
    rows.push_back(rollout_row(place, "rollout_256x256", {name, kSeed, count, place.host ? 2 : 128}, 256));
  }
}

void add_policy_places(const Place& place, std::string_view name, Rows& rows) {
  for (const int width : {64, 256}) {
    const std::string size = std::to_string(width) + "x" + std::to_string(width);
    for (const int count : sizes(place, 70, {1'024, 4'096, 32'768})) {
      PolicyRolloutSetting setting{name, kSeed, count, place.host ? 2 : 128};
      rows.push_back(rollout_row(place, "policy_inside/" + size, setting, width));
      setting.launches = RolloutLaunches::kEachStep;
      rows.push_back(rollout_row(place, "policy_outside/" + size, setting, width));
    }
  }
}

void add_training(const Place& place, std::string_view name, Rows& rows) {
  const int steps = place.host ? 4 : 32;
  for (const int count : sizes(place, 256, {4'096, 16'384, 65'536})) {
    const auto prepare = [=] {
      const NetworkLayout layout = network_of(find_environment(name)->info(), 64);
      const PpoTrainingSetting setting = training_setting(name, count, steps, std::max(512, count * steps / 4), 2);
      return Launch{
          [run = std::shared_ptr(training(place, setting, layout, parameters_of(layout)))] { return run->round(); }};
    };
    rows.push_back(
        {"ppo_64x64" + of_environments(name, count), "steps/s", static_cast<double>(count) * steps, prepare});
  }
}

void add_q_learning(const Place& place, int states, Rows& rows) {
  constexpr int kActions = 4;
  constexpr int kSweeps = 20;
  const std::string of = "/states:" + std::to_string(states);
  const auto make = [=] {
    return std::shared_ptr(place.q_learning(FlatTable(random_mdp({states, kActions, 4, 3})), {{0.9F, 1}, kSeed, 0.8F}));
  };
  rows.push_back({"q_learning_swept" + of, "updates/s", 1.0 * states * kActions * kSweeps,
                  [=] { return Launch{[run = make()] { return run->sweep(kSweeps); }}; }});
  const std::int64_t updates = place.host ? 4'096 : 4'194'304;
  for (const CellMeeting meeting : {CellMeeting::kLaterWins, CellMeeting::kAtomic}) {
    rows.push_back({(meeting == CellMeeting::kAtomic ? "q_learning_atomic" : "q_learning_later_wins") + of, "updates/s",
                    static_cast<double>(updates),
                    [=] { return Launch{[=, run = make()] { return run->draw(updates, meeting); }}; }});
  }
}

void add_transfers(const Place& place, HostMemory memory, Rows& rows) {
  for (const std::size_t bytes : place.transfer_sizes()) {
    const std::string of =
        (memory == HostMemory::kPinned ? "/pinned/bytes:" : "/pageable/bytes:") + std::to_string(bytes);
    for (const bool there : {true, false}) {
      const auto prepare = [=] {
        const std::shared_ptr run = place.transfers(bytes, memory);
        return Launch{[=] { return there ? run->to_device() : run->to_host(); }};
      };
      rows.push_back(
          {(there ? "transfer_to_device" : "transfer_to_host") + of, "bytes/s", static_cast<double>(bytes), prepare});
    }
  }
}

}  // namespace

std::vector<TimedRow> timed_rows(const Place& place) {
  Rows rows;
  for (const EnvironmentEntry* entry : environments()) add_environment(place, entry->info().name, rows);
  for (const int states : sizes(place, 16, {16, 4096, 1000000})) add_q_learning(place, states, rows);
  for (const int states : sizes(place, 16, {16, 4096})) add_table_training(place, states, rows);
  for (const char* name : {"CartPole-v1", "Pendulum-v1"}) {
    add_policy_places(place, name, rows);
    add_training(place, name, rows);
  }
  for (const HostMemory memory : {HostMemory::kPageable, HostMemory::kPinned}) add_transfers(place, memory, rows);
  return rows;
}

}  // namespace prl::gpu
