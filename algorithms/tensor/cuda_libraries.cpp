#include "algorithms/tensor/cuda_libraries.hpp"

#include <dlfcn.h>
#include <glob.h>

#include <array>
#include <climits>
#include <span>
#include <string_view>
#include <system_error>

namespace prl {
namespace {

constexpr const char* kTorchCuda = "libtorch_cuda.so";

// A library comes after those that it needs.
constexpr auto kNvidiaLibraries = std::to_array<std::string_view>(
    {"cudart", "nvJitLink", "nvrtc-builtins", "nvrtc", "cublasLt", "cublas", "cudnn", "cupti", "cufft", "curand",
     "cusparse", "cusparseLt", "cusolver", "nccl", "nvshmem_host", "cufile"});

std::string escaped_for_glob(const std::string& text) {
  std::string escaped;
  for (const char character : text) {
    if (std::string_view("*?[\\").find(character) != std::string_view::npos) escaped += '\\';
    escaped += character;
  }
  return escaped;
}

// pip puts these libraries into nvidia/PACKAGE/lib beside the torch package. A failure is left to the library that needs
// the file, since the folder may also hold those of other packages.
void load_nvidia_wheels(const std::filesystem::path& torch_folder) {
  const std::string folders = escaped_for_glob((torch_folder / "../../nvidia").string()) + "/*/lib/";
  for (const std::string_view name : kNvidiaLibraries) {
    const std::string pattern = folders + "lib" + std::string(name) + ".so.*[0-9]";
    glob_t found{};
    if (glob(pattern.c_str(), 0, nullptr, &found) == 0) {
      for (const char* path : std::span(found.gl_pathv, found.gl_pathc)) dlopen(path, RTLD_LAZY | RTLD_LOCAL);
    }
    globfree(&found);
  }
}

}  // namespace

std::filesystem::path folder_of_loaded_torch() {
  void* const library = dlopen("libtorch_cpu.so", RTLD_LAZY | RTLD_NOLOAD);
  std::array<char, PATH_MAX> folder{};
  if (library == nullptr || dlinfo(library, RTLD_DI_ORIGIN, folder.data()) != 0) return {};
  return folder.data();
}

std::string load_cuda_libraries(const std::filesystem::path& torch_folder) {
  if (dlopen(kTorchCuda, RTLD_LAZY | RTLD_NOLOAD) != nullptr) return "";
  const std::filesystem::path library = torch_folder / kTorchCuda;
  std::error_code ignored;
  if (!std::filesystem::exists(library, ignored)) {
    return "the LibTorch in " + torch_folder.string() + " is a build without CUDA";
  }
  load_nvidia_wheels(torch_folder);
  if (dlopen(library.c_str(), RTLD_NOW | RTLD_GLOBAL) != nullptr) return "";
  return std::string("LibTorch's CUDA library cannot be loaded: ") + dlerror();
}

}  // namespace prl
