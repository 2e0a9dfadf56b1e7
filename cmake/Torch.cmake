# LibTorch, as the target prl_torch.
include_guard(GLOBAL)

set(PRL_TORCH_PACKAGE "" CACHE PATH "Folder of the torch Python package to take LibTorch from; empty: the one in .venv")

# From CMAKE_PREFIX_PATH or Torch_DIR where given, else from a wheel. Of that the two libraries that compute on the
# processor are linked, by hand: the TorchConfig.cmake of a wheel built with CUDA (what a plain index offers) fails where
# no CUDA toolkit is installed, and its libraries for GPUs are loaded when they are needed (algorithms/tensor).
# Torch's headers are system headers: they are not ours to keep free of warnings.
add_library(prl_torch INTERFACE)
# As the library that is loaded (algorithms/CMakeLists.txt), so that all can use its precompiled header.
target_compile_options(prl_torch INTERFACE -fPIC)
if(NOT Torch_DIR AND DEFINED ENV{Torch_DIR})
  set(Torch_DIR $ENV{Torch_DIR})
endif()
set(prl_torch_root ${PRL_TORCH_PACKAGE})
find_path(prl_own_torch TorchConfig.cmake PATHS ${CMAKE_PREFIX_PATH} PATH_SUFFIXES share/cmake/Torch Torch
  NO_DEFAULT_PATH NO_CACHE NO_CMAKE_FIND_ROOT_PATH)
if(NOT prl_torch_root AND NOT Torch_DIR AND NOT prl_own_torch)
  file(GLOB prl_wheel ${CMAKE_SOURCE_DIR}/.venv/lib/python3*/site-packages/torch)
  if(prl_wheel)
    list(GET prl_wheel 0 prl_torch_root)
  endif()
endif()
if(prl_torch_root)
  target_include_directories(prl_torch SYSTEM INTERFACE
    ${prl_torch_root}/include ${prl_torch_root}/include/torch/csrc/api/include)
  target_link_libraries(prl_torch INTERFACE ${prl_torch_root}/lib/libtorch_cpu.so ${prl_torch_root}/lib/libc10.so)
else()
  find_package(Torch QUIET)
  if(NOT Torch_FOUND)
    message(FATAL_ERROR "LibTorch was not found: run 'make prerequisites', which installs it into .venv, or give your "
                        "own with -DCMAKE_PREFIX_PATH=DIR or -DTorch_DIR=DIR/share/cmake/Torch")
  endif()
  get_filename_component(prl_torch_root ${Torch_DIR}/../../.. ABSOLUTE)
  separate_arguments(prl_torch_flags NATIVE_COMMAND "${TORCH_CXX_FLAGS}")
  target_include_directories(prl_torch SYSTEM INTERFACE ${TORCH_INCLUDE_DIRS})
  target_compile_options(prl_torch INTERFACE ${prl_torch_flags})
  target_link_libraries(prl_torch INTERFACE ${TORCH_LIBRARIES})
endif()
