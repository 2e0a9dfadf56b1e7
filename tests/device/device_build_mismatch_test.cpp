// What a user is told whose driver or GPU cannot run the kernels as they were built.
#include <string>

#include "device/platform/build_mismatch.hpp"
#include "tests/support/catch2.hpp"

TEST_CASE("A build that does not fit the device names the option that makes one which does") {
  prl::CudaDevice device;
  device.name = "A GPU";
  device.driver = "12.4";
  device.capability = "12.0";
  const std::string refused_ptx = prl::why_ptx_is_refused(device, "12.8");
  for (const char* part : {"-DPRL_CUDA_ARCHITECTURES=120,", "12.4", "12.8"}) {
    CHECK(refused_ptx.find(part) != std::string::npos);
  }
  device.capability = "7.5";
  CHECK(prl::why_no_code_fits(device, "80, 90").ends_with("-DPRL_CUDA_ARCHITECTURES=75"));
}
