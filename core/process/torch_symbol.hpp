// Whatever computes with LibTorch is in a library of its own, which is loaded when it is first asked for: LibTorch takes a
// third of a second to load, in every process, and most runs compute nothing with it.
#pragma once

namespace prl {

// Looks up a function of that library. Throws std::runtime_error with a one-line message if it cannot be loaded.
void* torch_symbol(const char* name);

}  // namespace prl
