#include "runner/cli/python_commands.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <stdexcept>

#include "core/process/installed_file.hpp"
#include "core/process/subprocess.hpp"
#include "envs/external/python_request.hpp"
#include "runner/config/spelling.hpp"
#include "runner/process/processor_level.hpp"

namespace prl {

void hand_over_to_python(const std::vector<std::string>& arguments) {
  const auto named = [&](const PythonCommand& command) { return arguments.front() == command.name; };
  const auto is_zoo = [](const std::string& word) {
    return word.starts_with("--") && known_spelling(word.substr(0, word.find('=')), {"--zoo"}) == "--zoo";
  };
  if (arguments.empty()) return;
  const bool trains = arguments.front() == "train" || arguments.front() == "profile";
  if (trains ? std::ranges::none_of(arguments, is_zoo) : std::ranges::none_of(kPythonCommands, named)) return;
  setenv("PRL_PROGRAM", general_program().c_str(), 1);
  std::vector<std::string> words = {
      own_python(), "-P", "-c",
      "import sys; sys.path.insert(0, sys.argv.pop(1)); from prl.commands import main; main()",
      installed_file("python/prl").parent_path().string()};
  words.insert(words.end(), arguments.begin(), arguments.end());
  replace_process(words);
  throw std::runtime_error(fmt::format("prl {} needs Python 3.11, and {} cannot be started ({}): set PRL_PYTHON",
                                       arguments.front(), words.front(), std::strerror(errno)));
}

}  // namespace prl
