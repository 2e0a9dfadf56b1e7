// What a back end tells the suite about one of its environments.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/simulator.hpp"
#include "envs/registry.hpp"
#include "envs/runtime/environment_warnings.hpp"

namespace prl {

struct SimulatorBackend {
  std::string name;
  // Its state_bytes are those of Simulator::save(), or 0. Name and autoreset are filled in by make_simulator_entry().
  EnvironmentInfo info;
  // Whether the suite truncates episodes at info.time_limit. If not, the environment says that it does so itself.
  bool impose_time_limit = false;
  // Makes `count` environments, in any thread. Throws as Simulator::run() does.
  std::function<std::unique_ptr<Simulator>(int count, const std::atomic<bool>& stop)> make;
  // In its place, for environments that want to know their numbers, from `first`. No two of a run have the same.
  std::function<std::unique_ptr<Simulator>(int first, int count, const std::atomic<bool>& stop)> make_numbered = {};
  std::shared_ptr<EnvironmentWarnings> warnings = std::make_shared<EnvironmentWarnings>();

  std::unique_ptr<Simulator> start(int first, int count, const std::atomic<bool>& stop) const {
    return make_numbered ? make_numbered(first, count, stop) : make(count, stop);
  }
};

}  // namespace prl
