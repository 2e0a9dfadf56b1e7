# What every target of the project compiles with: prl_settings is linked by all of them.
include_guard(GLOBAL)
include(CheckCXXCompilerFlag)

add_library(prl_settings INTERFACE)
target_include_directories(prl_settings INTERFACE $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}> $<INSTALL_INTERFACE:include/prl>)
# Contraction off: products and sums fuse only where the code says so, so that the scalar tail of a loop has the bits of
# its vector body. The other two let loops over sqrt and selections vectorise and change no bits.
target_compile_options(prl_settings INTERFACE
  $<BUILD_INTERFACE:-Wall$<SEMICOLON>-Wextra$<SEMICOLON>-Wpedantic$<SEMICOLON>-Wshadow$<SEMICOLON>-Wconversion>
  -ffp-contract=off -fno-math-errno -fno-trapping-math)
# Functions begin on a cache line, loops on half of one: else their place depends on the code before them, and the speed of a
# short one by up to a half.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(prl_settings INTERFACE -O3 -falign-functions=64 -falign-loops=32)
endif()
# Where a processor has registers of 512 bits, g++ uses half of them unless it is told to: stepping environments takes
# 1.5 times as long then.
check_cxx_compiler_flag(-mprefer-vector-width=512 PRL_PREFERS_VECTOR_WIDTH)
if(PRL_PREFERS_VECTOR_WIDTH)
  target_compile_options(prl_settings INTERFACE -mprefer-vector-width=512)
endif()
if(PRL_NATIVE)
  target_compile_options(prl_settings INTERFACE -march=native)
endif()
if(PRL_WARNINGS_AS_ERRORS)
  target_compile_options(prl_settings INTERFACE -Werror)
endif()
if(PRL_SANITIZE)
  # Reports need lines alone. With -O2 and the places of variables, instrumented kernels take three times as long to compile.
  target_compile_options(prl_settings INTERFACE -fsanitize=${PRL_SANITIZE} -fno-omit-frame-pointer -O1 -g1)
  target_link_options(prl_settings INTERFACE -fsanitize=${PRL_SANITIZE})
endif()

# For code whose speed does not matter. Link it after prl_settings, since of two -O the last one counts.
add_library(prl_cold_code INTERFACE)
target_compile_options(prl_cold_code INTERFACE $<$<CONFIG:Release>:-Og>)

# prl_compile_together(LIBRARY FILE...): reading the headers takes longer than compiling most files, so a library is
# compiled as one file, but for its hot sources and these, whose private names another file has too.
function(prl_compile_together library)
  set_target_properties(${library} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
set(prl_standard_headers
  <algorithm> <atomic> <chrono> <cmath> <functional> <memory> <optional> <span> <string> <thread> <variant> <vector>)

# For targets that are installed. CMake would pad their RUNPATH with an empty entry, which is the working folder.
function(prl_keep_runpath)
  set_target_properties(${ARGN} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON)
endfunction()
