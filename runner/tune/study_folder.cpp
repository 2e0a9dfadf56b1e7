#include "runner/tune/study_folder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <system_error>
#include <tuple>

#include "runner/config/run_configuration.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/io/migrate.hpp"
#include "runner/io/redaction.hpp"

namespace prl {
namespace {

namespace fs = std::filesystem;

Json read_json(const fs::path& path) {
  std::ifstream file(path);
  try {
    return Json::parse(file);
  } catch (const Json::exception&) {
    throw UsageError(fmt::format("{} is no file of a study: remove it, or give another --output", path.string()));
  }
}

void make_folder(const fs::path& folder) {
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) {
    throw std::runtime_error(fmt::format("cannot make the folder {}: {}; give a path with room and permission",
                                         folder.string(), error.message()));
  }
}

void check_same_plan(const fs::path& folder, const Json& there, const Json& plan, const Json& shared) {
  for (const auto& [key, value] : plan.items()) {
    if (there.contains(key) && there.at(key) == shared.at(key)) continue;
    if (key == "study" && matches_redacted(migrated_study(there.value(key, "")), migrated_study(value))) continue;
    throw UsageError(
        fmt::format("--resume: {} has a study with another {}; give what it was begun with, or another "
                    "--output",
                    folder.string(), key));
  }
}

// A text as JSON: a number where it is one.
Json value_json(const std::string& text) {
  const Json value = Json::parse(text, nullptr, false);
  return value.is_number() || value.is_boolean() ? value : Json(redacted(text));
}

std::string option_as_name(const std::string& option) {
  std::string name = option.substr(2);
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

TrialStart start_from(const std::string& name) {
  if (name == name_of(TrialStart::kCheckpoint)) return TrialStart::kCheckpoint;
  return name == name_of(TrialStart::kPolicy) ? TrialStart::kPolicy : TrialStart::kAnew;
}

TrialResult result_from(const Json& json) {
  TrialResult result;
  result.trial.number = json.at("trial").get<int>();
  result.trial.stage = json.at("stage").get<int>();
  result.trial.rounds = json.at("rounds").get<long>();
  result.trial.setting = json.at("setting").get<TrialSetting>();
  if (!json.at("after").is_null()) result.trial.after = json.at("after").get<int>();
  if (!json.at("parent").is_null()) {
    result.trial.parent = {json.at("parent").at("trial").get<int>(), json.at("parent").at("stage").get<int>()};
  }
  result.start = start_from(json.at("start").get<std::string>());
  if (!json.at("objective").is_null()) result.objective = json.at("objective").get<double>();
  result.error = json.at("error").get<std::string>();
  result.steps = json.at("steps").get<long>();
  result.steps_before = json.at("steps_before").get<long>();
  result.started_seconds = json.at("seconds").at("started").get<double>();
  result.ended_seconds = json.at("seconds").at("ended").get<double>();
  result.worker = json.at("worker").get<int>();
  return result;
}

// A choice that cannot be saved is named by its position, so that a resumed study finds it in the study file.
std::string choice_label(std::size_t position) { return fmt::format("{} {}", kOmitted, position); }

TrialSetting saved_setting(const SettingSpace& space, TrialSetting setting) {
  for (std::size_t d = 0; d < space.size(); ++d) {
    const std::vector<std::string>& choices = space[d].values;
    if (redacted(setting[d]) == setting[d]) continue;
    setting[d] = choice_label(static_cast<std::size_t>(std::ranges::find(choices, setting[d]) - choices.begin()));
  }
  return setting;
}

Json parent_json(const Trial& trial) {
  if (!trial.parent) return nullptr;
  return {{"trial", trial.parent->number}, {"stage", trial.parent->stage}};
}

[[noreturn]] void refuse_users_file(const fs::path& path) {
  throw UsageError(fmt::format("{} is not prl's and would be lost: move it, or give another --output", path.string()));
}

// Whether the name begins as those of StudyFolder::file_of() do, such as 0012-0.log.
bool is_named_like_a_trial(const std::string& name) {
  const std::string stem = name.substr(0, name.find('.'));
  return stem.find_first_not_of("-0123456789") == std::string::npos && std::ranges::count(stem, '-') == 1;
}

}  // namespace

StudyFolder::StudyFolder(const fs::path& folder, const Json& plan, bool resume, const std::vector<std::string>& words)
    : folder_(folder) {
  const fs::path plan_file = folder / "plan.json";
  const bool there = fs::exists(plan_file);
  if (there && !read_json(plan_file).contains("search")) refuse_users_file(plan_file);
  if (there && !resume) {
    throw UsageError(fmt::format("{} has a study: give --resume to continue it, or another --output", folder.string()));
  }
  if (!there && resume) {
    throw UsageError(fmt::format("--resume: {} has no study to resume; omit --resume to begin one", folder.string()));
  }
  make_folder(folder / "trials");
  Json shared = plan;
  if (plan.contains("study")) shared["study"] = redacted_text(plan.at("study").get<std::string>(), words);
  if (there) {
    check_same_plan(folder, read_json(plan_file), plan, shared);
  } else {
    if (fs::exists(folder / "study.json")) refuse_users_file(folder / "study.json");
    for (const auto& entry : fs::directory_iterator(folder / "trials")) {
      const fs::path& path = entry.path();
      if (path.extension() == ".checkpoint" || is_named_like_a_trial(path.filename().string())) refuse_users_file(path);
    }
    write_file_atomically(plan_file, text_of(shared));
  }
}

fs::path StudyFolder::file_of(const Trial& trial, const char* end) const {
  return folder_ / "trials" / fmt::format("{:04}-{}{}", trial.number, trial.stage, end);
}

std::vector<TrialResult> StudyFolder::results() const {
  std::vector<TrialResult> results;
  for (const auto& entry : fs::directory_iterator(folder_ / "trials")) {
    const fs::path& path = entry.path();
    if (path.extension() != ".json" || path.stem().has_extension()) continue;
    try {
      results.push_back(result_from(read_json(path)));
    } catch (const Json::exception&) {
      throw UsageError(fmt::format("{} is no result of a trial: remove it, and it is run again", path.string()));
    }
  }
  std::sort(results.begin(), results.end(), [](const TrialResult& a, const TrialResult& b) {
    return std::tie(a.trial.stage, a.trial.number) < std::tie(b.trial.stage, b.trial.number);
  });
  return results;
}

void StudyFolder::save(const TrialResult& result, const SettingSpace& space) const {
  Json json = {{"schema_version", kSchemaVersion}, {"kind", "trial"}};
  json.update(result_json(result, space));
  json["setting"] = saved_setting(space, result.trial.setting);
  json["worker"] = result.worker;
  json["seconds"] = {{"started", result.started_seconds}, {"ended", result.ended_seconds}};
  write_file_atomically(file_of(result.trial, ".json"), text_of(json));
}

void StudyFolder::redact_log(const Trial& trial, const std::vector<std::string>& words) const {
  std::ifstream file(log_of(trial));
  const std::string log(std::istreambuf_iterator<char>(file), {});
  const std::string shared = redacted_text(log, words);
  if (shared != log) write_file_atomically(log_of(trial), shared);
}

void StudyFolder::save_study(const Json& study) const { write_file_atomically(folder_ / "study.json", text_of(study)); }

void StudyFolder::remove_checkpoints() const {
  for (const auto& entry : fs::directory_iterator(folder_ / "trials")) {
    std::error_code error;  // what cannot be removed does no harm
    const fs::path extension = entry.path().extension();
    const bool is_leftover = extension == ".previous" && is_named_like_a_trial(entry.path().filename().string());
    if (extension == ".checkpoint" || is_leftover) fs::remove(entry.path(), error);
  }
}

void restore_choices(const SettingSpace& space, TrialSetting& setting) {
  for (std::size_t d = 0; d < std::min(space.size(), setting.size()); ++d) {
    if (space[d].option == "--schedule") setting[d] = migrated_schedule(setting[d]);
    for (std::size_t position = 0; position < space[d].values.size(); ++position) {
      if (setting[d] == choice_label(position)) setting[d] = space[d].values[position];
    }
  }
}

std::string name_of(TrialStart start) {
  if (start == TrialStart::kAnew) return "anew";
  return start == TrialStart::kCheckpoint ? "checkpoint" : "policy";
}

Json result_json(const TrialResult& result, const SettingSpace& space) {
  return {{"trial", result.trial.number},
          {"stage", result.trial.stage},
          {"rounds", result.trial.rounds},
          {"start", name_of(result.start)},
          {"after", result.trial.after ? Json(*result.trial.after) : Json(nullptr)},
          {"parent", parent_json(result.trial)},
          {"parameters", setting_json(space, result.trial.setting)},
          {"objective", result.objective ? Json(*result.objective) : Json(nullptr)},
          {"error", result.error},
          {"steps", result.steps},
          {"steps_before", result.steps_before}};
}

Json setting_json(const SettingSpace& space, const TrialSetting& setting) {
  Json json = Json::object();
  for (std::size_t d = 0; d < space.size(); ++d) json[option_as_name(space[d].option)] = value_json(setting[d]);
  return json;
}

}  // namespace prl
