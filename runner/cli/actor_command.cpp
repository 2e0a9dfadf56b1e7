#include "runner/cli/actor_command.hpp"

#include "core/process/warning.hpp"
#include "envs/external/python_backend.hpp"
#include "runner/cli/commands.hpp"
#include "runner/io/run_record.hpp"
#include "runner/launch/mpi_launch.hpp"

namespace prl {

std::vector<std::string> actor_command(const std::vector<std::string>& arguments) {
  // Linux allows 128 KiB for one argument. With longer descriptions, the actor reads the spaces itself.
  constexpr std::size_t kLongestDescriptions = 100'000;
  std::string descriptions = Json(known_descriptions()).dump(-1, ' ', true, Json::error_handler_t::replace);
  if (descriptions.size() > kLongestDescriptions) {
    descriptions = "{}";
    print_warning(
        "the spaces are too large to hand to spawned actors, so each must import and make the environment within about "
        "10 s: if they cannot be started, omit --spawn-actors");
  }
  std::vector<std::string> words = {kActorCommand, SpawnSetting::place_word, descriptions};
  words.insert(words.end(), arguments.begin(), arguments.end());
  return own_command(words);
}

std::string take_actor_words(std::vector<std::string>& arguments) {
  constexpr int kOwnWords = 3;
  if (arguments.size() <= kOwnWords || arguments.front() != kActorCommand) return "";
  const Json descriptions = Json::parse(arguments[2], nullptr, false);
  if (!descriptions.is_object()) throw UsageError("only a run with --spawn-actors starts prl act");
  adopt_descriptions(descriptions.get<Descriptions>());
  std::string place = arguments[1];
  arguments.erase(arguments.begin(), arguments.begin() + kOwnWords);
  return place;
}

}  // namespace prl
