// The settings of independent PPO (IPPO) and of PPO with a centralised critic (MAPPO). Both have PPO's hyperparameters.
#pragma once

#include <vector>

#include "algorithms/ppo/ppo_setting.hpp"

namespace prl {

struct IppoSetting {
  PpoSetting ppo;
};

struct MappoSetting {
  PpoSetting ppo;
};

inline std::vector<SettingField> fields_of(IppoSetting& setting) { return fields_of(setting.ppo); }
inline std::vector<SettingField> fields_of(MappoSetting& setting) { return fields_of(setting.ppo); }
Descriptor describe(const IppoSetting& setting);
Descriptor describe(const MappoSetting& setting);

}  // namespace prl
