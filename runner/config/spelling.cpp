#include "runner/config/spelling.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <numeric>
#include <regex>
#include <utility>

#include "runner/config/sb3_keywords.hpp"

namespace prl {
namespace {

// std::regex recurses for each character, so longer text is never passed to it.
constexpr std::size_t kLongestText = 256;

std::string without_separators(std::string_view word) {
  std::string text;
  for (const char character : word) {
    const auto lower = static_cast<char>(std::tolower(static_cast<unsigned char>(character)));
    if (lower != '-' && lower != '_') text += lower == 'z' && text.ends_with('i') ? 's' : lower;
  }
  return text;
}

std::string folded(std::string_view word) {
  static const std::map<std::string, std::string> meanings = [] {
    std::map<std::string, std::string> forms = {
        {"lr", "learningrate"}, {"synchronous", "sync"}, {"asynchronous", "async"}, {"ppolstm", "recurrentppo"}};
    // CleanRL's option names are accepted too.
    forms.insert({{"numenvs", "nenvs"}, {"numsteps", "nsteps"}, {"updateepochs", "epochs"}, {"envid", "env"}});
    forms.insert({{"clipcoef", "clip"}, {"clipvloss", "clipvalue"}, {"anneallr", "anneallearningrate"}});
    forms.insert({{"normadv", "normaliseadvantages"}, {"starte", "epsilonstart"}, {"ende", "epsilonend"}});
    forms.emplace("targetnetworkfrequency", "targetupdateinterval");
    for (const Sb3Keyword& keyword : sb3_keywords()) {
      if (!keyword.same.empty()) forms.emplace(without_separators(keyword.name), without_separators(keyword.same));
    }
    return forms;
  }();
  const std::string text = without_separators(word);
  const auto meaning = meanings.find(text);
  return meaning == meanings.end() ? text : meaning->second;
}

// The Levenshtein distance.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char character : a) {
    std::size_t diagonal = row[0]++;
    for (std::size_t j = 1; j < row.size(); ++j) {
      const std::size_t replaced = diagonal + (character == b[j - 1] ? 0 : 1);
      diagonal = std::exchange(row[j], std::min({replaced, row[j] + 1, row[j - 1] + 1}));
    }
  }
  return row.back();
}

bool consists_of(const std::string& text, const char* characters) {
  return text.find_first_not_of(characters) == std::string::npos;
}

}  // namespace

std::string option_name(std::string_view setting) {
  std::string option = fmt::format("--{}", setting);
  std::replace(option.begin(), option.end(), '_', '-');
  return option;
}

std::string known_spelling(std::string_view word, const std::vector<std::string>& known) {
  const std::string wanted = folded(word);
  const auto found = std::find_if(known.begin(), known.end(), [&](const auto& name) { return folded(name) == wanted; });
  const bool exact = std::find(known.begin(), known.end(), word) != known.end();
  return exact || found == known.end() ? std::string(word) : *found;
}

std::string suggestion(std::string_view word, const std::vector<std::string>& known, const std::string& otherwise) {
  const std::string wanted = folded(word.substr(0, kLongestText));
  std::size_t least = (wanted.size() + 1) / 3 + 1;
  std::string text = otherwise;
  for (const std::string& name : known) {
    if (const std::size_t distance = edit_distance(wanted, folded(name)); distance < least) {
      least = distance;
      text.assign("did you mean ").append(name).append("?");
    }
  }
  return text;
}

std::string unknown_name(std::string_view option, std::string_view word, const std::vector<std::string>& known) {
  return fmt::format("{} '{}' is unknown: {}", option, word,
                     suggestion(word, known, fmt::format("give one of {}", fmt::join(known, ", "))));
}

std::string plain_count(const std::string& text) {
  if (consists_of(text, "0123456789") || text.size() > kLongestText) return text;
  static const std::regex form(R"((\d+(?:_\d+)*)(?:\.(\d+))?(?:e\+?(\d\d?)|(k)|(m))?)", std::regex::icase);
  std::smatch parts;
  if (!std::regex_match(text, parts, form)) return text;
  // 10.000 is ten to some and ten thousand to others.
  const std::size_t zeros = parts[3].matched ? std::stoul(parts[3]) : parts[4].matched ? 3 : parts[5].matched ? 6 : 0;
  std::string fraction = parts[2];
  if (fraction.size() > zeros) return text;
  fraction.resize(zeros, '0');
  std::string digits = parts[1].str() + fraction;
  std::erase(digits, '_');
  return digits;
}

std::string plain_list(const std::string& text) {
  if (consists_of(text, "0123456789,") || text.size() > kLongestText) return text;
  static const std::regex brackets(R"(^ *[\[(] *(.*\d)[ ,]*[\])] *$)");
  static const std::regex separator(R"((\d)( *[,xX] *| +)(?=\d))");
  const std::string list = std::regex_replace(std::regex_replace(text, brackets, "$1"), separator, "$1,");
  return consists_of(list, "0123456789,") ? list : text;
}

std::string plain_words(const std::string& text) {
  std::string words;
  bool after_space = false;
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    const bool after_digit = !words.empty() && std::isdigit(static_cast<unsigned char>(words.back())) != 0;
    if (after_space && after_digit && std::isdigit(byte) != 0) return text;
    after_space = character == ' ';
    if (!after_space) words += character == '_' && !after_digit ? '-' : static_cast<char>(std::tolower(byte));
  }
  return words;
}

}  // namespace prl
