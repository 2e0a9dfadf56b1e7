# By itself for the experiments' programs, which need nothing else of the runner.
add_library(prl_atomic_file STATIC io/atomic_file.cpp)
target_link_libraries(prl_atomic_file PUBLIC prl_settings PRIVATE fmt::fmt)

# Most of a file's compile time goes to CLI11, JSON and toml++, so the files of a group are compiled as one. Their private
# names must differ.
function(prl_group name)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN})
  set_source_files_properties(${files} PROPERTIES UNITY_GROUP ${name})
endfunction()
prl_group(launch launch/*.cpp process/*.cpp)
prl_group(trainers trainers/*.cpp loop/*.cpp)
prl_group(tabular tabular/*.cpp)
prl_group(commands cli/*.cpp config/*.cpp tune/*.cpp launch/mode_table.cpp)
prl_group(files io/*.cpp loop/curve_limit.cpp loop/diagnostics_log.cpp cli/tabular_command.cpp tabular/tabular_checkpoint.cpp
  tabular/tabular_record.cpp tabular/tabular_validation.cpp)
prl_group(options config/option*.cpp config/settings.cpp cli/command_line.cpp cli/configure*.cpp cli/*_options.cpp
  cli/train_request.cpp cli/resumed_settings.cpp program.cpp)
prl_group(accounting loop/loss_split.cpp loop/accounting.cpp launch/run_accounting.cpp)
# The synchronisation methods are instantiated there, and run in every round.
set_source_files_properties(config/sync_methods.cpp PROPERTIES UNITY_GROUP trainers)
# It changes with every commit.
set_source_files_properties(io/build_description.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

file(GLOB sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */*.cpp program.cpp)
list(REMOVE_ITEM sources io/atomic_file.cpp)
set(cold_sources ${sources})
set(cold "^(cli|config|io|tune)/|^program|curve_limit|diagnostics_log|mode_table|tabular_(checkpoint|record|validation)")
list(FILTER cold_sources INCLUDE REGEX ${cold})
list(FILTER sources EXCLUDE REGEX ${cold})
list(REMOVE_ITEM cold_sources config/sync_methods.cpp)
list(APPEND sources config/sync_methods.cpp)
set(libraries prl_atomic_file prl_envs prl_simulators prl_device prl_algorithms prl_tabular prl_parallel prl_mpi
  nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt tomlplusplus::tomlplusplus ZLIB::ZLIB)

# What runs before and after the rounds. Optimising it fully would take longer than it ever saves.
add_library(prl_runner_cold OBJECT ${cold_sources})
target_link_libraries(prl_runner_cold PRIVATE prl_settings ${libraries} prl_cold_code prl_build_info)
target_compile_definitions(prl_runner_cold PRIVATE PRL_VERSION="${PROJECT_VERSION}")

# The program shares these files with the package.
function(prl_embed file constant)
  set(path ${CMAKE_SOURCE_DIR}/python/prl/${file})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} text)
  get_filename_component(stem ${file} NAME_WE)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/${stem}_text.hpp @ONLY
    CONTENT "#pragma once\ninline constexpr const char* @constant@ = R\"text(@text@)text\";\n")
endfunction()
prl_embed(sb3_keywords.toml kSb3KeywordsText)
prl_embed(shared_arguments.txt kSharedArgumentsText)

# Puts cells together. The library is apart from the program, so that tests and benchmarks can run cells in process.
add_library(prl_runner STATIC ${sources} $<TARGET_OBJECTS:prl_runner_cold>)
target_link_libraries(prl_runner PUBLIC ${libraries})
set_target_properties(prl_runner prl_runner_cold PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)

add_executable(prl main.cpp)
target_link_libraries(prl PRIVATE prl_runner)
if(PRL_SANITIZE MATCHES "address")
  # The sanitizers' tables hold millions of pointers, which a position-independent program relocates at every start.
  target_link_options(prl PRIVATE -no-pie)
endif()
# README and experiments call it build/prl.
set_target_properties(prl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
prl_keep_runpath(prl)
install(TARGETS prl)
prl_hot_sources(prl_runner process/processor_level.cpp)
if(prl_levels)
  set_source_files_properties(process/processor_level.cpp PROPERTIES COMPILE_DEFINITIONS PRL_CHOOSES_LEVEL)
  prl_add_levels()
endif()
