// What a policy or a checkpoint supplies of the --env-arg and --network-arg that it was trained with.
//
// It supplies numbers, booleans and lists of them. Text could name a file to overwrite or code to run, and a secret is not
// saved, so the user must give those again.
#pragma once

#include <string>
#include <vector>

namespace prl {

// The saved arguments that a file supplies. Put them before the user's, since the last value of a key counts.
std::vector<std::string> arguments_without_text(std::vector<std::string> saved);

// Throws UsageError if `given` lacks the key of a saved argument with text, and prints those as values of `option`.
void require_text_arguments(const char* option, const std::vector<std::string>& saved,
                            const std::vector<std::string>& given);

// The arguments with text as the words of a command, each after a space.
std::string arguments_to_repeat(const char* option, const std::vector<std::string>& saved);

// Whether `given` names the environment or module that a file has `saved`, whichever folder its Python file is in now.
bool is_saved_callable(const std::string& saved, const std::string& given);

// Quotes a word for a shell, since an argument of an environment may hold any character.
std::string shell_word(const std::string& word);

// The same for a word from a file, without the control characters that a terminal would obey.
std::string saved_word(std::string word);

}  // namespace prl
