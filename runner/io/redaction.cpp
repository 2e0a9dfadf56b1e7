#include "runner/io/redaction.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <regex>
#include <utility>

#include "parallel/transport/mpi/mpi_rank_places.hpp"
#include "secret_names_text.hpp"

namespace prl {
namespace {

constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
constexpr std::string_view kQuotes = "\"'";
constexpr std::string_view kEndsOfValue = " \t\r\n\"',;&)]}";
constexpr std::size_t kNotFound = std::string_view::npos;

std::string_view leading_name(std::string_view text) { return text.substr(0, text.find_first_not_of(kNameCharacters)); }

bool has_private_value(std::string_view name) {
  constexpr std::size_t kLongestName = 100;  // std::regex recurses for each character
  static const std::regex pattern(std::string(kSecretNamesText) + "|(^|[-_.])(host(name)?|addr(ess)?)$",
                                  std::regex::icase);
  return name.size() <= kLongestName && std::regex_search(name.begin(), name.end(), pattern);
}

// A switch or a small number, as in use_auth=true or key=2, is a setting of the task and no secret.
bool is_plain_setting(std::string_view value) {
  constexpr std::size_t kLongest = 5;  // std::regex recurses for each character
  static const std::regex pattern(R"(true|false|none|null|-?\d{1,3})", std::regex::icase);
  return value.size() <= kLongest && std::regex_match(value.begin(), value.end(), pattern);
}

// The length of the quoted text, bracketed group or bare word that `text` begins with.
std::size_t length_of_value(std::string_view text) {
  const std::size_t scheme = text.starts_with("Bearer ") || text.starts_with("Basic ") ? text.find(' ') + 1 : 0;
  if (text.find_first_of("\"'([{") != 0) return std::min(text.find_first_of(kEndsOfValue, scheme), text.size());
  char quote = 0;
  int depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char character = text[i];
    if (character == '\\') {
      ++i;
    } else if (quote != 0) {
      if (character == quote) quote = 0;
    } else if (kQuotes.find(character) != kNotFound) {
      quote = character;
    } else if (character == '(' || character == '[' || character == '{') {
      ++depth;
    } else if (character == ')' || character == ']' || character == '}') {
      --depth;
    }
    if (quote == 0 && depth == 0) return std::min(i + 1, text.size());
  }
  return text.size();
}

// The length of what joins a name to its value, as in `a=1`, `"a": 1`, `--a 1` and `"--a", 1`; 0 if no value follows.
std::size_t length_of_assignment(std::string_view name, std::string_view rest) {
  const std::size_t sign = rest.find_first_not_of("\"' ");
  if (sign == kNotFound) return 0;
  const bool is_listed_flag = name.starts_with("--") && rest[sign] == ',';
  if (rest[sign] == '=' || rest[sign] == ':' || is_listed_flag) {
    return std::min(rest.find_first_not_of(' ', sign + 1), rest.size());
  }
  return name.starts_with("--") && rest.starts_with(' ') ? rest.find_first_not_of(' ') : 0;
}

// Copies text without its private parts, and collects the values that it omits.
class Redactor {
 public:
  // A word's value runs to its end, whatever spaces it has.
  void add_word(std::string_view word) {
    rest_ = word;
    for (std::string_view name = leading_name(rest_); rest_.substr(name.size()).starts_with('=');
         name = leading_name(rest_)) {
      keep(name.size() + 1);
      if (has_private_value(name)) return omit_value(rest_.size());
    }
    if (rest_.starts_with("py:"))
      keep(3 + leading_name(rest_.substr(3)).size());  // a module may be named like the host
    if (rest_.starts_with('/')) omit_folder(rest_.size());
    add_text(rest_);
  }

  void add_text(std::string_view text) {
    rest_ = text;
    while (!rest_.empty()) {
      const std::string_view name = leading_name(rest_);
      if (!name.empty()) {
        add_name(name);
      } else if (begins_path()) {
        const bool is_quoted = !result_.empty() && kQuotes.find(result_.back()) != kNotFound;
        omit_folder(rest_.find_first_of(is_quoted ? "\"'\n" : kEndsOfValue));
      } else {
        keep(1);
      }
    }
  }

  const std::string& result() const { return result_; }
  const std::vector<std::string>& secrets() const { return secrets_; }

 private:
  void keep(std::size_t length) {
    result_ += rest_.substr(0, length);
    rest_.remove_prefix(length);
  }

  void omit(std::size_t length) {
    result_ += kOmitted;
    rest_.remove_prefix(length);
  }

  void omit_value(std::size_t length) {
    std::string_view value = rest_.substr(0, length);
    if (value.empty() || is_plain_setting(value)) return keep(length);
    if (value.size() > 1 && kQuotes.find(value.front()) != kNotFound) value = value.substr(1, value.size() - 2);
    secrets_.emplace_back(value);
    omit(length);
  }

  bool begins_path() const {
    if (!rest_.starts_with('/') || leading_name(rest_.substr(1)).empty()) return false;
    return result_.empty() || std::string_view(" \t\n\"'=:,;([{").find(result_.back()) != kNotFound;
  }

  // The file's name stays, unless it is the user's name.
  void omit_folder(std::size_t length) {
    std::string_view path = rest_.substr(0, length);
    while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    const char* const home = std::getenv("HOME");
    omit(home != nullptr && path == home ? path.size() : path.rfind('/'));
  }

  // A password may hold slashes, so the host begins after the last @.
  void omit_authority() {
    const std::string_view url = rest_.substr(0, rest_.find_first_of(" \t\r\n\"'"));
    const std::size_t at = url.rfind('@');
    const std::size_t colon = url.find(':');
    if (at != kNotFound && colon < at) secrets_.emplace_back(url.substr(colon + 1, at - colon - 1));
    omit(std::min(url.find_first_of("/?#,;)", at == kNotFound ? 0 : at), url.size()));
  }

  void add_name(std::string_view name) {
    static const std::string host = current_place().host.data();
    const std::string_view after = rest_.substr(name.size());
    if (after.starts_with(":///")) {
      keep(name.size() + 3);
      return omit_folder(rest_.find_first_of(kEndsOfValue));
    }
    if (after.starts_with("://")) {
      keep(name.size() + 3);
      return omit_authority();
    }
    const std::size_t assignment = length_of_assignment(name, after);
    if (assignment > 0 && has_private_value(name)) {
      keep(name.size() + assignment);
      return omit_value(length_of_value(rest_));
    }
    if (name == host) return omit(name.size());
    keep(name.size());
  }

  std::string_view rest_;
  std::string result_;
  std::vector<std::string> secrets_;
};

}  // namespace

std::string redacted(std::string_view word) {
  Redactor redactor;
  redactor.add_word(word);
  return redactor.result();
}

std::vector<std::string> redacted(const std::vector<std::string>& words) {
  std::vector<std::string> result;
  result.reserve(words.size());
  for (const std::string& word : words) result.push_back(redacted(word));
  return result;
}

std::string redacted_text(std::string_view text, const std::vector<std::string>& words) {
  constexpr std::size_t kShortestSecret = 4;  // shorter values occur in any text
  Redactor of_words;
  for (const std::string& word : words) of_words.add_word(word);
  std::string rest(text);
  for (const std::string& secret : of_words.secrets()) {
    if (secret.size() < kShortestSecret) continue;
    for (std::size_t at = rest.find(secret); at != kNotFound; at = rest.find(secret, at + kOmitted.size())) {
      rest.replace(at, secret.size(), kOmitted);
    }
  }
  Redactor redactor;
  redactor.add_text(rest);
  return redactor.result();
}

bool matches_redacted(std::string_view saved, std::string_view given) {
  std::size_t gap = saved.find(kOmitted);
  if (gap == kNotFound) return saved == given;
  if (!given.starts_with(saved.substr(0, gap))) return false;
  given.remove_prefix(gap);
  saved.remove_prefix(gap + kOmitted.size());
  for (gap = saved.find(kOmitted); gap != kNotFound; gap = saved.find(kOmitted)) {
    const std::size_t at = given.find(saved.substr(0, gap));
    if (at == kNotFound) return false;
    given.remove_prefix(at + gap);
    saved.remove_prefix(gap + kOmitted.size());
  }
  return given.ends_with(saved);
}

}  // namespace prl
