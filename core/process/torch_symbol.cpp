#include "core/process/torch_symbol.hpp"

#include <dlfcn.h>

#include <cstdlib>
#include <stdexcept>
#include <string>

#include "core/process/installed_file.hpp"

namespace prl {

void* torch_symbol(const char* name) {
  const std::string path = installed_file("libprl_torch.so").string();
  void* library = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  // The Python package sets this variable to torch's library folder, which need not lie beside the package.
  if (const char* folder = std::getenv("PRL_TORCH_LIBRARIES"); library == nullptr && folder != nullptr) {
    dlopen((std::string(folder) + "/libtorch_cpu.so").c_str(), RTLD_NOW | RTLD_LOCAL);
    library = dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  }
  void* symbol = library != nullptr ? dlsym(library, name) : nullptr;
  if (symbol == nullptr) {
    throw std::runtime_error("LibTorch can't be loaded: " + std::string(dlerror()) + "; pip install torch==2.16.0");
  }
  return symbol;
}

}  // namespace prl
