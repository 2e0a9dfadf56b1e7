#include "algorithms/tensor/cuda_libraries.hpp"

#include <dlfcn.h>
#include <glob.h>

#include <array>
#include <climits>
#include <fstream>
#include <string_view>
#include <system_error>
#include <vector>

namespace prl {
namespace {

constexpr const char* kTorchCuda = "libtorch_cuda.so";
constexpr const char* kDigits = "0123456789";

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

std::vector<std::filesystem::path> files_matching(const std::filesystem::path& pattern) {
  std::vector<std::filesystem::path> files;
  glob_t found{};
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0) files.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return files;
}

// The result is "cu13" for a torch whose version.py has a line like cuda: Optional[str] = '13.0', and "" without one.
std::string package_of_cuda_version(const std::filesystem::path& torch_folder) {
  std::ifstream file(torch_folder / "../version.py");
  for (std::string line; std::getline(file, line);) {
    const std::size_t major = line.find_first_of(kDigits);
    if (!line.starts_with("cuda") || major == std::string::npos) continue;
    return "cu" + line.substr(major, line.find('.', major) - major);
  }
  return "";
}

bool is_package_of_a_version(const std::string& package) {
  return package.starts_with("cu") && package.find_first_not_of(kDigits, 2) == std::string::npos;
}

// pip puts these libraries into nvidia/PACKAGE/lib beside the torch package. From CUDA 13 on, most share a package like
// cu13. pip leaves those of a replaced torch behind, and cuSPARSE, cuRAND and cuFile have the same soname in CUDA 12 and
// 13, so only the files of this torch's version are taken. A failure is left to the library that needs the file.
void load_nvidia_wheels(const std::filesystem::path& torch_folder) {
  const std::filesystem::path nvidia = escaped_for_glob((torch_folder / "../../nvidia").string());
  const std::string version_package = package_of_cuda_version(torch_folder);
  for (const std::string_view name : kNvidiaLibraries) {
    const std::string file = "lib/lib" + std::string(name) + ".so.*[0-9]";
    std::vector<std::filesystem::path> libraries = files_matching(nvidia / version_package / file);
    if (libraries.empty()) {
      libraries = files_matching(nvidia / "*" / file);
      std::erase_if(libraries, [](const std::filesystem::path& library) {
        return is_package_of_a_version(library.parent_path().parent_path().filename().string());
      });
    }
    for (const std::filesystem::path& library : libraries) dlopen(library.c_str(), RTLD_LAZY | RTLD_LOCAL);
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

void* torch_cuda_symbol(const char* name) {
  void* const library = dlopen(kTorchCuda, RTLD_LAZY | RTLD_NOLOAD);
  return library != nullptr ? dlsym(library, name) : nullptr;
}

}  // namespace prl
