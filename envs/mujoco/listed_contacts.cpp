#include "envs/mujoco/listed_contacts.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <vector>

#include "core/numerics/digest.hpp"

namespace prl {
namespace {

constexpr std::string_view kTestedVersion = "4.2.0";
// Each is digest_of() a file's character codes.
constexpr auto kDigestsOfTestedModels = std::to_array<std::string_view>({
    "81084a873ce6cd5b",  // half_cheetah.xml
    "0019d735d58453ec",  // hopper.xml
    "c0a75aacb2af1ed5",  // walker2d_v5.xml
    "49b39febe8e32104",  // ant.xml
    "b72e8a9849bdb257",  // inverted_pendulum.xml
});

bool is_tested(std::string_view file) {
  if (mujoco_library().version() != kTestedVersion) return false;
  std::ifstream stream(mujoco_model_path(file), std::ios::binary);
  const std::vector<float> characters(std::istreambuf_iterator<char>(stream), {});
  return std::ranges::count(kDigestsOfTestedModels, digest_of(characters)) > 0;
}

// MuJoCo ignores two geoms whose masks do not match, which are welded together, or which meet at a joint.
bool may_touch(const mjModel& model, int first, int second) {
  const auto accepts = [&model](int geom, int other) {
    return (static_cast<unsigned>(model.geom_conaffinity[geom]) & static_cast<unsigned>(model.geom_contype[other])) !=
           0;
  };
  const bool masks_match = accepts(first, second) || accepts(second, first);
  const int first_body = model.body_weldid[model.geom_bodyid[first]];
  const int second_body = model.body_weldid[model.geom_bodyid[second]];
  if (!masks_match || first_body == second_body) return false;
  constexpr int kWorld = 0;
  if (first_body == kWorld || second_body == kWorld) return true;
  const auto parent_of = [&model](int body) { return model.body_weldid[model.body_parentid[body]]; };
  return parent_of(first_body) != second_body && parent_of(second_body) != first_body;
}

// Gives the pair the parameters that MuJoCo's search gives a contact between geoms of equal priority and weight.
void mix_parameters(const mjModel& model, int first, int second, mjsPair& pair) {
  pair.condim = std::max(model.geom_condim[first], model.geom_condim[second]);
  pair.margin = model.geom_margin[first] + model.geom_margin[second];
  // A geom has sliding, torsional and rolling friction. A contact has two directions of the first and of the last.
  constexpr std::array kKindOfFriction = {0, 0, 1, 2, 2};
  for (std::size_t k = 0; k < kKindOfFriction.size(); ++k) {
    const int kind = kKindOfFriction[k];
    pair.friction[k] = std::max(model.geom_friction[3 * first + kind], model.geom_friction[3 * second + kind]);
  }
  for (int k = 0; k < mjNREF; ++k) {
    pair.solref[k] = (model.geom_solref[mjNREF * first + k] + model.geom_solref[mjNREF * second + k]) / 2;
  }
  for (int k = 0; k < mjNIMP; ++k) {
    pair.solimp[k] = (model.geom_solimp[mjNIMP * first + k] + model.geom_solimp[mjNIMP * second + k]) / 2;
  }
}

void list_contacts(const mjModel& plain, mjSpec& spec) {
  const MujocoLibrary& api = mujoco_library();
  for (int first = 0; first < plain.ngeom; ++first) {
    for (int second = first + 1; second < plain.ngeom; ++second) {
      if (!may_touch(plain, first, second)) continue;
      mjsPair& pair = *api.add_pair(&spec, nullptr);
      api.set_string(pair.geomname1, plain.names + plain.name_geomadr[first]);
      api.set_string(pair.geomname2, plain.names + plain.name_geomadr[second]);
      mix_parameters(plain, first, second, pair);
    }
  }
  // Empty masks take the geoms out of the search.
  for (mjsElement* geom = api.first_element(&spec, mjOBJ_GEOM); geom != nullptr; geom = api.next_element(&spec, geom)) {
    api.as_geom(geom)->contype = 0;
    api.as_geom(geom)->conaffinity = 0;
  }
}

void omit_unused_work(mjSpec& spec) {
  const MujocoLibrary& api = mujoco_library();
  for (const mjtObj kind : {mjOBJ_CAMERA, mjOBJ_LIGHT}) {
    while (mjsElement* element = api.first_element(&spec, kind)) {
      if (api.delete_element(&spec, element) != 0) break;
    }
  }
  // NOLINTNEXTLINE(bugprone-signed-bitwise): MuJoCo's flags are signed.
  spec.option.disableflags |= mjDSBL_ISLAND | mjDSBL_SENSOR;
}

}  // namespace

std::shared_ptr<const mjModel> load_model_with_listed_contacts(std::string_view file) {
  std::shared_ptr<const mjModel> plain = load_mujoco_model(file);
  if (!is_tested(file)) return plain;
  return load_edited_mujoco_model(file, [&plain](mjSpec& spec) {
    list_contacts(*plain, spec);
    omit_unused_work(spec);
  });
}

}  // namespace prl
