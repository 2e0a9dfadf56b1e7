// Loads LibTorch's library for GPUs. It takes a second and memory that other runs have no use for, so it is not linked.
//
// A torch wheel brings its own cuBLAS, cuDNN, NVRTC and others, which a system's toolkit on LD_LIBRARY_PATH would shadow.
// They are therefore loaded first, by their paths, as `import torch` does (PyTorch issues 138460 and 145580).
#pragma once

#include <filesystem>
#include <string>

namespace prl {

// The folder of the libtorch_cpu.so that this process has loaded; empty if it has none.
std::filesystem::path folder_of_loaded_torch();

// Loads the libtorch_cuda.so in `torch_folder`, unless the process has one. Returns why that failed, or "".
std::string load_cuda_libraries(const std::filesystem::path& torch_folder);

// A function of the libtorch_cuda.so that this process has loaded; null if there is none of that name.
void* torch_cuda_symbol(const char* name);

}  // namespace prl
