#include "tests/stand_in/driver.hpp"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace prl::stand_in {
namespace {

int number_in(const char* variable, int otherwise) {
  const char* const text = std::getenv(variable);
  return text != nullptr ? std::stoi(text) : otherwise;
}

// As in CUDA, the list of CUDA_VISIBLE_DEVICES ends before its first entry that names no GPU.
std::vector<int> read_visible_gpus() {
  const int installed = number_in("PRL_STAND_IN_GPUS", 1);
  std::vector<int> gpus;
  const char* const visible = std::getenv("CUDA_VISIBLE_DEVICES");
  if (visible == nullptr) {
    for (int gpu = 0; gpu < installed; ++gpu) gpus.push_back(gpu);
    return gpus;
  }
  std::istringstream list(visible);
  int gpu = 0;
  while (list >> gpu && gpu >= 0 && gpu < installed) {
    gpus.push_back(gpu);
    list.ignore();
  }
  return gpus;
}

// Like NVIDIA's driver, this one reads its variables once and starts a thread.
struct StartedDriver {
  StartedDriver() {
    std::thread([] {
      while (true) pause();
    }).detach();
  }

  pid_t process = getpid();
  std::vector<int> gpus = read_visible_gpus();
};

const std::vector<int>& started_gpus() {
  static const StartedDriver driver;
  if (driver.process != getpid()) throw std::runtime_error("the stand-in GPU was used after a fork");
  return driver.gpus;
}

}  // namespace

int visible_gpus() { return static_cast<int>(started_gpus().size()); }

int driver_version() { return number_in("PRL_STAND_IN_DRIVER", 13000); }

void log_copy(const char* direction, std::size_t bytes) {
  const char* const path = std::getenv("PRL_STAND_IN_LOG");
  if (path == nullptr) return;
  std::ofstream(path, std::ios::app) << getpid() << ' ' << started_gpus().at(0) << ' ' << direction << ' ' << bytes
                                     << '\n';
}

int graph_fault() { return number_in("PRL_STAND_IN_GRAPHS", 0); }

Launches*& captured_launches() {
  thread_local Launches* launches = nullptr;
  return launches;
}

void launch(std::intptr_t stream, const std::function<void()>& work) {
  if (captured_launches() != nullptr) {
    if (stream == 0) throw std::runtime_error("the stand-in GPU's default stream was used during a capture");
    captured_launches()->push_back(work);
  }
  work();
}

// The functions that device/platform/cuda_driver.cpp looks up.
// NOLINTBEGIN(readability-identifier-naming)
extern "C" {

int cuInit(unsigned /*flags*/) {
  constexpr int kNoDevice = 100;
  const int fault = number_in("PRL_STAND_IN_FAULT", 0);
  if (fault == -2) std::exit(0);
  if (fault < 0) std::abort();
  if (fault > 0) return fault;
  return visible_gpus() > 0 ? 0 : kNoDevice;
}

int cuDriverGetVersion(int* version) {
  *version = driver_version();
  return 0;
}

int cuDeviceGetCount(int* count) {
  *count = visible_gpus();
  return 0;
}

int cuDeviceGet(int* device, int number) {
  *device = started_gpus().at(static_cast<std::size_t>(number));
  return 0;
}

// Reports know a stand-in's records by this name.
int cuDeviceGetName(char* name, int length, int device) {
  std::snprintf(name, static_cast<std::size_t>(length), "Stand-in for GPU %d", device);
  return 0;
}

int cuDeviceGetAttribute(int* value, int attribute, int /*device*/) {
  constexpr int kCapabilityMajor = 75;
  *value = attribute == kCapabilityMajor ? 8 : 9;
  return 0;
}

int cuDeviceTotalMem_v2(std::size_t* bytes, int /*device*/) {
  *bytes = std::size_t{16} << 30U;
  return 0;
}
}
// NOLINTEND(readability-identifier-naming)

}  // namespace prl::stand_in
