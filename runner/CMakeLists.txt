# By itself for the experiments' programs, which need nothing else of the runner.
add_library(prl_atomic_file STATIC io/atomic_file.cpp)
target_link_libraries(prl_atomic_file PUBLIC prl_settings PRIVATE fmt::fmt)

# Puts cells together. The library is apart from the program, so that tests and benchmarks can run cells in process.
file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */*.cpp)
list(REMOVE_ITEM sources io/atomic_file.cpp)
add_library(prl_runner STATIC ${sources})
target_link_libraries(prl_runner
  PUBLIC prl_atomic_file prl_envs prl_simulators prl_device prl_algorithms prl_tabular prl_parallel prl_mpi
         nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt
  PRIVATE $<BUILD_INTERFACE:prl_build_info>)
# What takes longer to read than the runner's own sources.
target_precompile_headers(prl_runner PRIVATE
  <algorithm> <atomic> <chrono> <filesystem> <functional> <map> <memory> <optional> <random> <span> <string> <thread>
  <variant> <vector> <fmt/format.h> <nlohmann/json.hpp>)
if(tomlplusplus_FOUND)
  target_link_libraries(prl_runner PRIVATE tomlplusplus::tomlplusplus)
else()
  target_include_directories(prl_runner SYSTEM PRIVATE ${PRL_TOMLPLUSPLUS_INCLUDE})
endif()

# These read options once. Optimising the parsers that they include doubles their compile time.
set_source_files_properties(cli/program.cpp cli/option_values.cpp cli/rule_options.cpp cli/train_options.cpp tabular/tabular_options.cpp
  cli/option_spellings.cpp cli/spelling.cpp tune/study.cpp tune/trial_words.cpp tune/tune_command.cpp
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O1>)

add_executable(prl main.cpp)
target_link_libraries(prl PRIVATE prl_runner)
set_source_files_properties(cli/program.cpp PROPERTIES COMPILE_DEFINITIONS PRL_VERSION="${PROJECT_VERSION}")
# README and experiments call it build/prl.
set_target_properties(prl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} INSTALL_RPATH_USE_LINK_PATH ON)
install(TARGETS prl)
if(prl_levels)
  set_source_files_properties(launch/processor_level.cpp PROPERTIES COMPILE_DEFINITIONS PRL_CHOOSES_LEVEL)
  prl_add_levels()
endif()
