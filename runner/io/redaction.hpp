// Keeps secrets, host names and absolute paths out of the files that people share.
//
// An argument KEY=VALUE keeps its value only if python/prl/shared_arguments.txt allows it. Other text loses the values of
// private names, the login and host of a URL, this machine's name, and the folder of an absolute path.
// A digest of 12 bits, as in <omitted>#a3f, tells omitted values apart, and is too short to confirm a guess.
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

// Whether the argument KEY=VALUE is a password or the like, which may be renewed without changing the task.
bool is_credential(std::string_view argument);

std::string without_digests(const std::string& saved);

// Whether `given` equals `saved`, in which each kOmitted without a digest stands for any text.
bool matches_redacted(std::string_view saved, std::string_view given);

}  // namespace prl
