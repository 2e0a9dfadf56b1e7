#include "runner/cli/sb3_keywords.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "runner/config/toml_file.hpp"
#include "sb3_keywords_text.hpp"

namespace prl {
namespace {

Sb3Keyword keyword_from(const toml::table& row) {
  Sb3Keyword keyword;
  keyword.name = row["name"].value_or("");
  keyword.of = row["of"].value_or("ppo a2c trpo dqn sac");
  keyword.same = row["same"].value_or("");
  keyword.sets = row["sets"].value_or("");
  if (const toml::array* values = row["only"].as_array()) {
    auto& only = keyword.only.emplace();
    for (const toml::node& value : *values) only.emplace_back(value.value_or(""));
  }
  if (const toml::table* means = row["means"].as_table()) {
    for (const auto& [theirs, ours] : *means) keyword.means.emplace(theirs.str(), ours.value_or(""));
  }
  return keyword;
}

}  // namespace

const std::vector<Sb3Keyword>& sb3_keywords() {
  static const std::vector<Sb3Keyword> keywords = [] {
    const toml::table file = toml::parse(std::string_view(kSb3KeywordsText));
    std::vector<Sb3Keyword> rows;
    for (const toml::node& row : *file["keywords"].as_array()) rows.push_back(keyword_from(*row.as_table()));
    return rows;
  }();
  return keywords;
}

const Sb3Keyword* find_sb3_keyword(std::string_view algorithm, std::string_view name) {
  const auto found = std::ranges::find_if(sb3_keywords(), [&](const Sb3Keyword& keyword) {
    return keyword.name == name &&
           fmt::format(" {} ", keyword.of).find(fmt::format(" {} ", algorithm)) != std::string::npos;
  });
  return found == sb3_keywords().end() ? nullptr : &*found;
}

}  // namespace prl
