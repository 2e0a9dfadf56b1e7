// MuJoCo's C API, loaded on first use so that prl starts, and runs everything else, without it.
//
// The library and Gymnasium's model files are taken from the Python environment of the build, or from where the variables
// PRL_MUJOCO_LIBRARY (a file) and PRL_MUJOCO_MODELS (a folder) point.
#pragma once

#include <mujoco/mujoco.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace prl {

// An error inside any of these is thrown as EnvironmentError.
struct MujocoLibrary {
  decltype(&mj_loadXML) load_xml;
  decltype(&mj_deleteModel) delete_model;
  decltype(&mj_makeData) make_data;
  decltype(&mj_deleteData) delete_data;
  decltype(&mj_resetData) reset_data;
  decltype(&mj_forward) forward;
  decltype(&mj_step) step;
  decltype(&mj_rnePostConstraint) compute_contact_forces;
  decltype(&mj_stateSize) state_size;
  decltype(&mj_getState) get_state;
  decltype(&mj_setState) set_state;
  decltype(&mj_versionString) version;
  decltype(&mj_parseXML) parse_xml;
  decltype(&mj_compile) compile;
  decltype(&mj_deleteSpec) delete_spec;
  decltype(&mjs_getError) error_of_spec;
  decltype(&mjs_firstElement) first_element;
  decltype(&mjs_nextElement) next_element;
  decltype(&mjs_delete) delete_element;
  decltype(&mjs_asGeom) as_geom;
  decltype(&mjs_addPair) add_pair;
  decltype(&mjs_setString) set_string;
};

using MujocoData = std::unique_ptr<mjData, decltype(&mj_deleteData)>;

std::string mujoco_model_path(std::string_view file);

// These functions throw EnvironmentError, which says what to install.
const MujocoLibrary& mujoco_library();
std::shared_ptr<const mjModel> load_mujoco_model(std::string_view file);
std::shared_ptr<const mjModel> load_edited_mujoco_model(std::string_view file,
                                                        const std::function<void(mjSpec&)>& edit);

}  // namespace prl
