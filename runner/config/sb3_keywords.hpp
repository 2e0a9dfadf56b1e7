// The table of Stable-Baselines3's keywords. python/prl/sb3_keywords.toml has its rows and explains the columns.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace prl {

struct Sb3Keyword {
  std::string name;
  std::string of;
  std::string same;
  std::string sets;
  std::optional<std::vector<std::string>> only;
  std::map<std::string, std::string> means;
  bool ignored = false;
};

const std::vector<Sb3Keyword>& sb3_keywords();

// The keyword of that name, or null if Stable-Baselines3's version of the algorithm does not have it.
const Sb3Keyword* find_sb3_keyword(std::string_view algorithm, std::string_view name);

// The layers of a net_arch. Each member is a list of widths like "64,64", or "none".
struct NetArch {
  std::string shared = "none";
  std::string policy = "none";
  std::string value = "none";
};

// Reads dict(pi=[16], vf=[32, 32]) or {"pi": [16], "qf": [32]}, also behind shared layers as in [8, dict(vf=[6])].
// Throws UsageError.
NetArch parse_net_arch(const std::string& text);

}  // namespace prl
