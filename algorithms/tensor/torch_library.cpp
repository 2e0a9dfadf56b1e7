#include "algorithms/tensor/torch_library.hpp"

#include "core/process/torch_symbol.hpp"

namespace prl {

const TorchLibrary& torch_library() {
  static const TorchLibrary& library =
      *reinterpret_cast<const TorchLibrary* (*)()>(torch_symbol("prl_torch_library"))();
  return library;
}

}  // namespace prl
