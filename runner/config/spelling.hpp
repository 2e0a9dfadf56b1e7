// Names, counts and lists as people type them. Text that has none of the accepted forms comes back unchanged, so the
// option's own parser reports it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace prl {

// The option of a setting: --learning-rate for learning_rate.
std::string option_name(std::string_view setting);

// The known name that `word` spells: in any letter case, with or without - and _, with -ize for -ise, as a usual short
// form such as lr or async, or by Stable-Baselines3's name.
std::string known_spelling(std::string_view word, const std::vector<std::string>& known);

// The hint "did you mean X?" with the nearest known name, or `otherwise` if none is near.
std::string suggestion(std::string_view word, const std::vector<std::string>& known, const std::string& otherwise);

// The error message for an unknown value of an option. It names the nearest known value, or else all of them.
std::string unknown_name(std::string_view option, std::string_view word, const std::vector<std::string>& known);

// Writes counts like 1e6, 100k, 2.5M and 10_000 in plain digits. The arithmetic is exact, and fractions are not rounded.
std::string plain_count(const std::string& text);

// Writes lists like 64x64, [64, 64], (64,) and "64 64" with commas alone.
std::string plain_list(const std::string& text);

// Writes text like "Wait: 1 ms" in lower case and without spaces, as wait:1ms.
std::string plain_words(const std::string& text);

}  // namespace prl
