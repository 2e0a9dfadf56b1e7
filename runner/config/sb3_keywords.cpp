#include "runner/config/sb3_keywords.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <regex>

#include "runner/config/run_configuration.hpp"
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
  keyword.ignored = row["ignored"].value_or(false);
  if (keyword.ignored) keyword.only.emplace();  // prl has no such setting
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

NetArch parse_net_arch(const std::string& text) {
  constexpr std::size_t kLongestNetArch = 256;  // std::regex recurses for each character
  std::string plain = text;
  std::erase_if(plain, [](char character) { return character == ' ' || character == '"' || character == '\''; });
  const std::string widths = R"((\d+(?:,\d+)*))";
  const std::string head = R"((pi|vf|qf)[=:][\[(])" + widths + R"(?,?[\])],?)";
  const std::regex form(R"(\[?(?:)" + widths + R"(,)?(?:dict\(|\{))" + head + "(?:" + head + R"()?[)}]\]?)");
  std::smatch parts;
  const bool matches = plain.size() <= kLongestNetArch && std::regex_match(plain, parts, form);
  const bool one_head_twice = matches && parts[4].matched && (parts[2] == "pi") == (parts[4] == "pi");
  if (!matches || one_head_twice) {
    throw UsageError(fmt::format(
        "--net-arch or --hidden cannot be '{:.60}': give widths like 64,64, or dict(pi=[64], vf=[64, 64])", text));
  }
  NetArch layers;
  if (parts[1].matched) layers.shared = parts[1];
  for (const std::size_t key : {2U, 4U}) {
    std::string& of_head = parts[key] == "pi" ? layers.policy : layers.value;
    if (parts[key + 1].matched) of_head = parts[key + 1];
  }
  return layers;
}

}  // namespace prl
