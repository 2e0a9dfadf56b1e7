#include "algorithms/tensor/torch_library.hpp"

#include <stdexcept>

#include "core/process/torch_symbol.hpp"

namespace prl {
namespace {

const TorchLibrary& load_torch_library() {
  const TorchLibrary& library = *reinterpret_cast<const TorchLibrary* (*)()>(torch_symbol("prl_torch_library"))();
  library.set_copy_listener(note_device_copies);
  return library;
}

}  // namespace

const TorchLibrary& torch_library() {
  static const TorchLibrary& library = load_torch_library();
  return library;
}

TorchGpu ask_torch_for_gpu() {
  try {
    return torch_library().describe_gpu();
  } catch (const std::runtime_error& error) {
    return {.reason = error.what()};
  }
}

}  // namespace prl
