#include "core/torch_symbol.hpp"

#include <dlfcn.h>

#include <stdexcept>
#include <string>

#include "core/installed_file.hpp"

namespace prl {

void* torch_symbol(const char* name) {
  void* library = dlopen(installed_file("libprl_torch.so").c_str(), RTLD_NOW | RTLD_LOCAL);
  void* symbol = library != nullptr ? dlsym(library, name) : nullptr;
  if (symbol == nullptr) {
    throw std::runtime_error("LibTorch can't be loaded: " + std::string(dlerror()) + "; pip install torch==2.13.0");
  }
  return symbol;
}

}  // namespace prl
