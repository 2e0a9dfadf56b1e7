# GPU kernels: CUDA's compiler and its runtime library, no other part of the toolkit and nothing of LibTorch's CUDA.
include_guard(GLOBAL)
include(${CMAKE_CURRENT_LIST_DIR}/CudaChoices.cmake)

set(PRL_CUDA AUTO CACHE STRING "GPU kernels: AUTO (where there is a device and nvcc works), ON, or OFF")
set_property(CACHE PRL_CUDA PROPERTY STRINGS AUTO ON OFF)
set(PRL_CUDA_ARCHITECTURES "" CACHE STRING
    "Compute capabilities to build kernels for, e.g. 80;90; all: 75 and each later generation that nvcc knows; empty: those of this \
machine's GPUs, or without one a form of 75 that the driver compiles for the device it finds")

# prl_probe_kernels(FAULT): why a kernel in C++20 does not compile, or does not link with the C++ compiler's objects.
function(prl_probe_kernels fault)
  set(CMAKE_CUDA_STANDARD_REQUIRED OFF)
  try_compile(works
    SOURCE_FROM_CONTENT kernel.cu "#include <span>\n__global__ void kernel(std::span<int>) {}\n\
void launch() { kernel<<<1, 1>>>(std::span<int>()); }\n"
    SOURCE_FROM_CONTENT main.cpp "#include <string>\nvoid launch();\n\
int main(int, char** words) { launch(); return std::string(words[0]).replace(0, 1, words[0]).empty(); }\n"
    COMPILE_DEFINITIONS -std=c++20
    CMAKE_FLAGS -DCMAKE_PROJECT_INCLUDE=${CMAKE_CURRENT_FUNCTION_LIST_DIR}/CudaLinkFolders.cmake
    OUTPUT_VARIABLE answer NO_CACHE)
  if(NOT works)
    set(${fault} "a small program with a kernel does not build:\n${answer}" PARENT_SCOPE)
  endif()
endfunction()

set(prl_cuda_version "")
set(prl_capabilities "")
if(NOT PRL_CUDA STREQUAL "OFF")
  prl_device_capabilities(prl_capabilities)
endif()
set(prl_has_nvidia_gpu OFF)
if(prl_capabilities OR EXISTS /dev/nvidiactl)
  set(prl_has_nvidia_gpu ON)
endif()

# WSL has /dev/dxg for a GPU of any maker. Naming architectures asks for kernels too.
if(PRL_CUDA STREQUAL "ON" OR (NOT PRL_CUDA STREQUAL "OFF" AND (prl_has_nvidia_gpu OR EXISTS /dev/dxg OR PRL_CUDA_ARCHITECTURES)))
  prl_find_nvcc(prl_nvcc prl_nvcc_fault)
  set(prl_nvcc_advice "Install a CUDA toolkit of version 12 or later, or set CUDACXX to its nvcc.")
  if(NOT prl_nvcc_fault)
    prl_choose_cuda_code("${prl_nvcc}" "${prl_capabilities}" prl_cuda_code prl_cuda_target_names)
    set(prl_nvcc_advice "This toolkit may not support this system's C library or C++ compiler. nvcc ignores CXX: set \
CUDAHOSTCXX to a GCC of version 11 or later that the toolkit supports, or CUDACXX to the nvcc of another toolkit.")
    # check_language() would keep an earlier failure for ever.
    if(NOT CMAKE_CUDA_COMPILER)
      unset(CMAKE_CUDA_COMPILER CACHE)
    endif()
    include(CheckLanguage)
    check_language(CUDA)
    if(NOT CMAKE_CUDA_COMPILER)
      prl_why_nvcc_fails("${prl_nvcc}" prl_nvcc_fault)
    endif()
  endif()
  if(NOT prl_nvcc_fault)
    # CMake asks for a default before it reads the compiler's; every target sets its own.
    set(CMAKE_CUDA_ARCHITECTURES OFF)
    enable_language(CUDA)
    include(${CMAKE_CURRENT_LIST_DIR}/CudaLinkFolders.cmake)
    prl_probe_kernels(prl_nvcc_fault)
  endif()

  if(NOT prl_nvcc_fault)
    set(prl_cuda_version ${CMAKE_CUDA_COMPILER_VERSION})
  elseif(PRL_CUDA STREQUAL "ON")
    message(FATAL_ERROR "PRL_CUDA is ON, but ${prl_nvcc_fault}\n${prl_nvcc_advice}")
  elseif(prl_has_nvidia_gpu OR PRL_CUDA_ARCHITECTURES)
    message(WARNING "This build has no GPU kernels, because ${prl_nvcc_fault}\n${prl_nvcc_advice} "
                    "-DPRL_CUDA=OFF builds without kernels and without this warning.")
  endif()
endif()

if(prl_cuda_version)
  set(CMAKE_CUDA_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
  # Contraction off as on the host (CompileSettings.cmake), division and square root rounded correctly, no flush to
  # zero, which are nvcc's defaults: a kernel has the bits of the host's code.
  # CMake before 3.26 does not know nvcc's flag for C++20; targets set CUDA_STANDARD_REQUIRED OFF.
  add_library(prl_cuda_settings INTERFACE)
  target_include_directories(prl_cuda_settings INTERFACE ${CMAKE_SOURCE_DIR})
  target_compile_options(prl_cuda_settings INTERFACE
    -std=c++20 --expt-relaxed-constexpr --fmad=false -Xcompiler=-Wall,-Wextra)
  message(STATUS "GPU kernels: CUDA ${prl_cuda_version}, compute capabilities ${prl_cuda_target_names}")
else()
  message(STATUS "GPU kernels: none (they need nvcc 12 or later, and a device or PRL_CUDA=ON)")
endif()
