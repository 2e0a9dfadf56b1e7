
#include <stdexcept>
#include <string>

#include "benchmarks/gpu/rows.hpp"
#include "device/platform/cuda_device.hpp"

namespace prl::gpu {
namespace {

// Whether a run is refused by an Error of one line.
template <typename Error>
bool refused(const Place& place, const PolicyRolloutSetting& setting, const NetworkLayout& layout) {
  try {
    (void)place.rollouts(setting, layout);
  } catch (const Error& error) {
    return std::string(error.what()).find('\n') == std::string::npos;
  }
  return false;
}

}  // namespace

void check_refusals(const Place& place, Report& report) {
  const EnvironmentInfo info = find_environment("Pendulum-v1")->info();
  report.check("refusal/width", refused<std::invalid_argument>(place, {info.name, kSeed, 4, 4}, network_of(info, 128)),
               0.0);
  if (place.host) return;
  // A row has 33 bytes: 18 TB.
  report.check("refusal/environments",
               refused<DeviceError>(place, {info.name, kSeed, 1 << 30, 512}, network_of(info, 64)), 0.0);
}

}  // namespace prl::gpu
