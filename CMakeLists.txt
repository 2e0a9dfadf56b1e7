cmake_minimum_required(VERSION 3.25)
project(parallel_rl VERSION 0.10.0 LANGUAGES C CXX
        DESCRIPTION "Benchmark and reproducibility suite for parallel reinforcement learning")

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 11)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}, and prl needs GCC 11 or later: "
                      "install one, and name it as in CXX=g++-12")
endif()

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug, Release or RelWithDebInfo" FORCE)
endif()

option(PRL_NATIVE "Compile for this machine's processor" ON)
option(PRL_WITH_TORCH "Build what needs LibTorch: its library, three benchmarks and the tests. The program is the same without it" ON)
option(PRL_WARNINGS_AS_ERRORS "Treat warnings as errors" OFF)
set(PRL_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread; empty for none")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(SKBUILD AND NOT DEFINED ENV{CMAKE_BUILD_PARALLEL_LEVEL})
  # pip runs Ninja without make, and Ninja's own number of jobs ignores the memory.
  execute_process(COMMAND bash ${CMAKE_SOURCE_DIR}/tools/jobs.sh OUTPUT_VARIABLE prl_jobs OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(prl_jobs)
    set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${prl_jobs})
    set(CMAKE_JOB_POOL_COMPILE compilers)
  endif()
endif()

find_program(PRL_CCACHE ccache)
if(PRL_CCACHE)
  # ccache hashes the word -march=native, not the CPU that it stands for.
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -march=native -dM -E -x c++ /dev/null OUTPUT_VARIABLE prl_cpu ERROR_QUIET)
  string(MD5 prl_cpu "${prl_cpu}")
  file(CONFIGURE OUTPUT native_cpu CONTENT ${prl_cpu})
  # Without the sloppiness a precompiled header's time stamp makes every look-up a miss; paths below the base count
  # relative to it, so that another clone of the same sources finds what this one has compiled.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_EXTRAFILES=${CMAKE_BINARY_DIR}/native_cpu
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${PRL_CCACHE})
endif()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(CompileSettings)
include(ProcessorLevels)
include(Cuda)
include(CTest)
include(Dependencies)
include(BuildInfo)

add_subdirectory(core)
add_subdirectory(envs)
add_subdirectory(device)
add_subdirectory(algorithms)
add_subdirectory(parallel)
add_subdirectory(runner)
add_subdirectory(benchmarks)
add_subdirectory(experiments)
add_subdirectory(examples)
include(Install)

if(BUILD_TESTING AND PRL_WITH_TORCH)
  add_subdirectory(tests)
endif()
