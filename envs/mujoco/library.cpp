#include "envs/mujoco/library.hpp"

#include <dlfcn.h>
#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <mutex>
#include <string>

#include "core/simulator.hpp"

namespace prl {
namespace {

// Compiling Gymnasium's models gives warnings that a user can do nothing about.
thread_local bool compiling = false;

// MuJoCo's own handler writes MUJOCO_LOG.TXT into the working folder and exits on errors.
void handle_message(const mjLogMessage* message) {
  if (message->level == mjLOG_ERROR) throw EnvironmentError(fmt::format("MuJoCo failed: {}", message->subject));
  if (message->level == mjLOG_WARNING && !compiling) fmt::print(stderr, "prl: warning: MuJoCo: {}\n", message->subject);
}

const char* variable_or(const char* name, const char* otherwise) {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : otherwise;
}

[[noreturn]] void refuse_library(std::string_view why) {
  throw EnvironmentError(
      fmt::format("MuJoCo cannot be loaded ({}): pip install mujoco=={}, or set PRL_MUJOCO_LIBRARY to its "
                  "libmujoco.so",
                  why, PRL_MUJOCO_VERSION));
}

[[noreturn]] void refuse_model(std::string_view path, std::string_view why) {
  throw EnvironmentError(fmt::format(
      "{} cannot be loaded ({}): run 'make prerequisites', or set PRL_MUJOCO_MODELS to Gymnasium's envs/mujoco/assets",
      path, why.substr(0, why.find('\n'))));
}

template <typename Function>
void look_up(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(dlsym(library, name));
  if (function == nullptr) refuse_library(dlerror());
}

MujocoLibrary load() {
  // NOLINTNEXTLINE(clang-analyzer-optin.taint.GenericTaint): the user chooses the library, as with LD_LIBRARY_PATH.
  void* library = dlopen(variable_or("PRL_MUJOCO_LIBRARY", PRL_MUJOCO_LIBRARY), RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) refuse_library(dlerror());
  MujocoLibrary api{};
  // The layout of mjModel and mjData changes between versions.
  look_up(library, "mj_versionString", api.version);
  if (std::string_view(api.version()) != PRL_MUJOCO_VERSION)
    refuse_library(fmt::format("found version {}", api.version()));
  look_up(library, "mj_loadXML", api.load_xml);
  look_up(library, "mj_deleteModel", api.delete_model);
  look_up(library, "mj_makeData", api.make_data);
  look_up(library, "mj_deleteData", api.delete_data);
  look_up(library, "mj_resetData", api.reset_data);
  look_up(library, "mj_forward", api.forward);
  look_up(library, "mj_step", api.step);
  look_up(library, "mj_rnePostConstraint", api.compute_contact_forces);
  look_up(library, "mj_stateSize", api.state_size);
  look_up(library, "mj_getState", api.get_state);
  look_up(library, "mj_setState", api.set_state);
  look_up(library, "mj_parseXML", api.parse_xml);
  look_up(library, "mj_compile", api.compile);
  look_up(library, "mj_deleteSpec", api.delete_spec);
  look_up(library, "mjs_getError", api.error_of_spec);
  look_up(library, "mjs_firstElement", api.first_element);
  look_up(library, "mjs_nextElement", api.next_element);
  look_up(library, "mjs_delete", api.delete_element);
  look_up(library, "mjs_asGeom", api.as_geom);
  look_up(library, "mjs_addPair", api.add_pair);
  look_up(library, "mjs_setString", api.set_string);
  decltype(&mju_setLogHandler) set_handler = nullptr;
  look_up(library, "mju_setLogHandler", set_handler);
  set_handler(handle_message);
  return api;
}

}  // namespace

const MujocoLibrary& mujoco_library() {
  static const MujocoLibrary library = load();
  return library;
}

std::string mujoco_model_path(std::string_view file) {
  return fmt::format("{}/{}", variable_or("PRL_MUJOCO_MODELS", PRL_MUJOCO_MODELS), file);
}

std::shared_ptr<const mjModel> load_mujoco_model(std::string_view file) {
  return load_edited_mujoco_model(file, [](mjSpec& /*spec*/) {});
}

std::shared_ptr<const mjModel> load_edited_mujoco_model(std::string_view file,
                                                        const std::function<void(mjSpec&)>& edit) {
  const MujocoLibrary& api = mujoco_library();
  const std::string path = mujoco_model_path(file);
  // MuJoCo's parser and compiler share global state, such as a cache of assets.
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::array<char, 1024> error{};
  compiling = true;
  const std::unique_ptr<mjSpec, decltype(&mj_deleteSpec)> spec(
      api.parse_xml(path.c_str(), nullptr, error.data(), static_cast<int>(error.size())), api.delete_spec);
  mjModel* model = nullptr;
  if (spec != nullptr) {
    edit(*spec);
    model = api.compile(spec.get(), nullptr);
  }
  compiling = false;
  if (spec == nullptr) refuse_model(path, error.data());
  if (model == nullptr) refuse_model(path, api.error_of_spec(spec.get()));
  return {model, api.delete_model};
}

}  // namespace prl
