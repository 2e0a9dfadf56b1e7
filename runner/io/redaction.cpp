#include "runner/io/redaction.hpp"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <regex>
#include <utility>

#include "parallel/transport/mpi/mpi_rank_places.hpp"
#include "shared_arguments_text.hpp"

namespace prl {
namespace {

constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
constexpr std::string_view kQuotes = "\"'";
constexpr std::string_view kEndsOfValue = " \t\r\n\"',;&)]}";
constexpr std::size_t kNotFound = std::string_view::npos;

std::string_view leading_name(std::string_view text) { return text.substr(0, text.find_first_not_of(kNameCharacters)); }

std::regex shared_pattern(const std::string& name) {
  const std::string_view text = kSharedArgumentsText;
  const std::size_t begin = text.find('\n' + name + ' ') + name.size() + 2;
  return std::regex(std::string(text.substr(begin, text.find('\n', begin) - begin)));
}

// std::regex recurses for each character, and no pattern needs more of them.
constexpr std::size_t kLongestMatch = 100;

bool name_matches(std::string_view name, const std::regex& pattern) {
  std::string words;
  bool follows_lower = false;
  for (const unsigned char letter : name.substr(0, kLongestMatch)) {
    if (follows_lower && std::isupper(letter) != 0) words += '_';
    follows_lower = std::islower(letter) != 0;
    words += static_cast<char>(std::tolower(letter));
  }
  return std::regex_search(words, pattern);
}

bool is_name_of_credential(std::string_view name) {
  static const std::regex pattern = shared_pattern("credential");
  return name_matches(name, pattern);
}

bool has_private_value(std::string_view name) {
  static const std::regex pattern = shared_pattern("private");
  return is_name_of_credential(name) || name_matches(name, pattern);
}

bool is_switch(std::string_view value) {
  static const std::regex pattern = shared_pattern("switch");
  return value.size() <= kLongestMatch && std::regex_match(value.begin(), value.end(), pattern);
}

bool is_plain(const std::string& value) {
  static const std::regex numbers = shared_pattern("numbers");
  if (std::regex_replace(value, numbers, "").empty()) return true;
  static const std::regex word = shared_pattern("word");
  return value.size() <= kLongestMatch && std::regex_match(value, word);
}

std::string digest_in_place_of(std::string_view value) {
  const uLong checksum = crc32_z(0, reinterpret_cast<const Bytef*>(value.data()), value.size());
  // 12 bits would be enough to single out a PIN.
  const bool is_number = !value.empty() && value.find_first_not_of("0123456789") == kNotFound;
  return fmt::format("{}#{:03x}", kOmitted, checksum & (is_number ? 0xfU : 0xfffU));
}

std::string_view without_spaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

// A word KEY=VALUE or --option=KEY=VALUE. Any other word has no key.
struct SplitArgument {
  explicit SplitArgument(std::string_view word) {
    const std::size_t begin = word.starts_with("--") ? word.find('=') + 1 : 0;
    const std::size_t equals = word.find('=', begin);
    if (equals == kNotFound || word.find_first_of("/:", begin) < equals) return;
    key = without_spaces(word.substr(begin, equals - begin));
    start = word.substr(0, equals + 1);
    value = without_spaces(word.substr(equals + 1));
  }

  std::string_view key;
  std::string_view start;  // all before the value
  std::string value;
};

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
  void add_word(std::string_view word) {
    rest_ = word;
    if (rest_.starts_with("--") && rest_.find('=') != kNotFound) keep(rest_.find('=') + 1);
    if (rest_.starts_with("py:"))
      keep(3 + leading_name(rest_.substr(3)).size());  // a module may be named like the host
    if (rest_.starts_with('/')) omit_folder(rest_.size(), true);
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
    if (is_switch(value)) return keep(length);
    if (value.size() > 1 && kQuotes.find(value.front()) != kNotFound) value = value.substr(1, value.size() - 2);
    secrets_.emplace_back(value);
    omit(length);
  }

  bool begins_path() const {
    if (!rest_.starts_with('/') || leading_name(rest_.substr(1)).empty()) return false;
    return result_.empty() || std::string_view(" \t\n\"'=:,;([{").find(result_.back()) != kNotFound;
  }

  // The file's name stays, unless it is the user's name.
  void omit_folder(std::size_t length, bool with_digest = false) {
    std::string_view path = rest_.substr(0, length);
    while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
    const char* const home = std::getenv("HOME");
    const std::string_view folder = home != nullptr && path == home ? path : path.substr(0, path.rfind('/'));
    result_ += with_digest ? digest_in_place_of(folder) : kOmitted;
    rest_.remove_prefix(folder.size());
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

bool stays(const SplitArgument& argument) {
  if (has_private_value(argument.key)) return is_switch(argument.value);
  if (!is_plain(argument.value)) return false;
  Redactor redactor;  // This machine's name is a plain word too.
  redactor.add_text(argument.value);
  return redactor.result() == argument.value;
}

// The omitted value, and then those of its parts that a message may quote by themselves.
std::vector<std::string> private_texts(const std::string& value) {
  Redactor redactor;
  redactor.add_text(value);
  std::vector<std::string> texts = redactor.secrets();
  const bool is_quoted = value.size() > 1 && kQuotes.find(value.front()) != kNotFound;
  texts.insert(texts.begin(), is_quoted ? value.substr(1, value.size() - 2) : value);
  for (std::string_view rest = value; !rest.empty();) {
    const std::string part(leading_name(rest));
    if (!is_plain(part)) texts.push_back(part);
    rest.remove_prefix(std::max<std::size_t>(part.size(), 1));
  }
  return texts;
}

}  // namespace

std::string redacted(std::string_view word) {
  if (const SplitArgument argument(word); !argument.key.empty()) {
    return stays(argument) ? std::string(word) : std::string(argument.start) + digest_in_place_of(argument.value);
  }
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
  std::string rest(text);
  for (const std::string& word : words) {
    const SplitArgument argument(word);
    if (argument.key.empty() || stays(argument)) continue;
    for (const std::string& secret : private_texts(argument.value)) {
      if (secret.size() < kShortestSecret) continue;
      const std::string shown = is_credential(word) ? std::string(kOmitted) : digest_in_place_of(secret);
      for (std::size_t at = rest.find(secret); at != kNotFound; at = rest.find(secret, at + shown.size())) {
        rest.replace(at, secret.size(), shown);
      }
    }
  }
  Redactor redactor;
  redactor.add_text(rest);
  return redactor.result();
}

bool is_credential(std::string_view argument) { return is_name_of_credential(SplitArgument(argument).key); }

std::string without_digests(const std::string& saved) {
  const std::string omitted(kOmitted);
  return std::regex_replace(saved, std::regex(omitted + "#[0-9a-f]{3}"), omitted);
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
