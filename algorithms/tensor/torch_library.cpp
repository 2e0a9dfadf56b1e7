#include "algorithms/tensor/torch_library.hpp"

#include <dlfcn.h>

#include <filesystem>
#include <stdexcept>
#include <string>

#include "core/installed_file.hpp"

namespace prl {
namespace {

constexpr const char* kFile = "libprl_torch.so";

const TorchLibrary& load() {
  using Entry = const TorchLibrary* (*)();
  void* library = dlopen(installed_file(kFile).c_str(), RTLD_NOW | RTLD_LOCAL);
  void* entry = library != nullptr ? dlsym(library, "prl_torch_library") : nullptr;
  if (entry == nullptr) {
    throw std::runtime_error("LibTorch can't be loaded: " + std::string(dlerror()) + "; pip install torch==2.13.0");
  }
  return *reinterpret_cast<Entry>(entry)();
}

}  // namespace

const TorchLibrary& torch_library() {
  static const TorchLibrary& library = load();
  return library;
}

}  // namespace prl
