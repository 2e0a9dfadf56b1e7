// The settings of Q-learning and SARSA that learn a table from rollouts.
#pragma once

#include <string>
#include <vector>

#include "algorithms/setting_field.hpp"

namespace prl {

struct TdSetting {
  float gamma = 0.99F;
  std::string step_size = "power:0.6";          // algorithms/tabular/step_size.hpp
  std::string epsilon = "linear:1:0.1:100000";  // algorithms/tabular/epsilon_schedule.hpp
};

struct TdQLearningSetting : TdSetting {};
struct TdSarsaSetting : TdSetting {};

std::vector<SettingField> fields_of(TdSetting& setting);
Descriptor describe(const TdQLearningSetting& setting);
Descriptor describe(const TdSarsaSetting& setting);

}  // namespace prl
