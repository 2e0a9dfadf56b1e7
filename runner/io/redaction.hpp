// Keeps secrets, host names and absolute paths out of the files that people share.
//
// kOmitted replaces the value of a name that python/prl/secret_names.txt matches, the user, password and host of a URL,
// the value of a key such as `host`, this machine's name, and the folder of an absolute path.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace prl {

inline constexpr std::string_view kOmitted = "<omitted>";

// Redacts one word of a command, such as a path, a name or KEY=VALUE.
std::string redacted(std::string_view word);
std::vector<std::string> redacted(const std::vector<std::string>& words);

// Redacts an error, a warning or a log. It also omits the secrets of `words` where the text quotes them without a name.
std::string redacted_text(std::string_view text, const std::vector<std::string>& words = {});

// Whether `given` equals `saved`, in which each kOmitted stands for any text.
bool matches_redacted(std::string_view saved, std::string_view given);

}  // namespace prl
