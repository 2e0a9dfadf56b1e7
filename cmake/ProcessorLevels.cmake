# In a portable build of x86-64, prl once more for each level of the processor that has vector instructions of its own:
# lib/LEVEL/prl, which prl starts where the processor has that level (runner/launch/processor_level.hpp).
include_guard(GLOBAL)

set(PRL_LEVEL "" CACHE STRING "Level of x86-64 to compile for, e.g. x86-64-v3; empty: as PRL_NATIVE says")
if(PRL_LEVEL)
  target_compile_options(prl_settings INTERFACE -march=${PRL_LEVEL})
endif()
set(prl_levels "")
if(NOT PRL_NATIVE AND NOT PRL_LEVEL AND NOT PRL_SANITIZE AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  set(prl_levels x86-64-v3 x86-64-v4)
endif()

# prl_add_levels(): the programs, each a build of its own that has this one's settings. LibTorch's library is this one's.
function(prl_add_levels)
  include(ExternalProject)
  set(settings "")
  foreach(name CMAKE_BUILD_TYPE CMAKE_CXX_COMPILER CMAKE_PREFIX_PATH Torch_DIR PRL_TORCH_PACKAGE PRL_CUDA PRL_CUDA_ARCHITECTURES
               PRL_WARNINGS_AS_ERRORS Python3_EXECUTABLE)
    if(DEFINED ${name})
      list(APPEND settings "-D${name}=${${name}}")
    endif()
  endforeach()
  foreach(level IN LISTS prl_levels)
    set(folder ${CMAKE_BINARY_DIR}/lib/${level})
    ExternalProject_Add(prl_${level}
      SOURCE_DIR ${CMAKE_SOURCE_DIR}
      BINARY_DIR ${folder}
      PREFIX ${CMAKE_BINARY_DIR}/levels/${level}
      CMAKE_ARGS ${settings} -DPRL_NATIVE=OFF -DPRL_LEVEL=${level} -DBUILD_TESTING=OFF
      BUILD_COMMAND ${CMAKE_COMMAND} --build ${folder} --target prl
      BUILD_ALWAYS ON
      USES_TERMINAL_BUILD ON
      INSTALL_COMMAND "")
    install(PROGRAMS ${folder}/prl DESTINATION lib/${level})
  endforeach()
endfunction()
