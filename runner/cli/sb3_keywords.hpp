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
};

const std::vector<Sb3Keyword>& sb3_keywords();

// Null if that algorithm has no such keyword there.
const Sb3Keyword* find_sb3_keyword(std::string_view algorithm, std::string_view name);

}  // namespace prl
