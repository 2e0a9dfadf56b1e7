# By itself for the experiments' programs, which need nothing else of the runner.
add_library(prl_atomic_file STATIC atomic_file.cpp)
target_link_libraries(prl_atomic_file PUBLIC prl_settings PRIVATE fmt::fmt)

# Puts cells together. The library is apart from the program, so that tests and benchmarks can run cells in process.
add_library(prl_runner STATIC
  cell_assembly.cpp
  cell_matrix.cpp
  central_rounds.cpp
  checkpoint.cpp
  checkpoint_file.cpp
  cli/distinct_files.cpp
  cli/option_sources.cpp
  cli/resumed_options.cpp
  config/memory_demand.cpp
  launch/mpirun_output.cpp
  trainers/round_boundary.cpp
  cli/option_spellings.cpp
  cli/spelling.cpp
  config_file.cpp
  config/environment_choice.cpp
  config/environment_options.cpp
  config/environment_validation.cpp
  evaluate_command.cpp
  free_learner_rounds.cpp
  free_rounds.cpp
  gathered_state.cpp
  gpu_collector.cpp
  help_format.cpp
  interrupt.cpp
  io/curve_limit.cpp
  io/diagnostics_log.cpp
  joined_rounds.cpp
  list_command.cpp
  machine.cpp
  measured_progress.cpp
  mpi_launch.cpp
  mpi_learner_cells.cpp
  mpi_learner_rounds.cpp
  mpirun_process.cpp
  option_values.cpp
  parameter_agreement_of.cpp
  parameter_cells.cpp
  parameter_rounds.cpp
  policy_comparison.cpp
  policy_file.cpp
  processor_level.cpp
  progress.cpp
  rule_options.cpp
  resident_rounds.cpp
  run_configuration.cpp
  run_names.cpp
  run_record.cpp
  run_validation.cpp
  segment_counts.cpp
  split_cells.cpp
  split_rounds.cpp
  starting_parameters.cpp
  straggler_validation.cpp
  tabular/tabular_cells.cpp
  tabular/tabular_checkpoint.cpp
  tabular/tabular_command.cpp
  tabular/tabular_configuration.cpp
  tabular/tabular_free_ranks.cpp
  tabular/tabular_options.cpp
  tabular/tabular_pairs.cpp
  tabular/tabular_record.cpp
  tabular/tabular_rounds.cpp
  tabular/tabular_run.cpp
  tabular/tabular_servers.cpp
  train_command.cpp
  train_options.cpp
  toml_file.cpp
  training_run.cpp
  tune/population.cpp
  tune/search.cpp
  tune/setting_space.cpp
  tune/study.cpp
  tune/study_folder.cpp
  tune/study_record.cpp
  tune/study_run.cpp
  tune/successive_halving.cpp
  tune/trial_processes.cpp
  tune/trial_ranks.cpp
  tune/trial_threads.cpp
  tune/trial_words.cpp
  tune/tune_command.cpp)
target_link_libraries(prl_runner
  PUBLIC prl_atomic_file prl_envs prl_simulators prl_device prl_algorithms prl_tabular prl_parallel prl_mpi
         nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt
  PRIVATE prl_build_info)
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
set_source_files_properties(main.cpp option_values.cpp rule_options.cpp train_options.cpp tabular/tabular_options.cpp
  cli/option_spellings.cpp cli/spelling.cpp tune/study.cpp tune/trial_words.cpp tune/tune_command.cpp
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O1>)

add_executable(prl main.cpp)
target_link_libraries(prl PRIVATE prl_runner)
target_compile_definitions(prl PRIVATE PRL_VERSION="${PROJECT_VERSION}")
# README and experiments call it build/prl.
set_target_properties(prl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} INSTALL_RPATH_USE_LINK_PATH ON)
install(TARGETS prl)
if(prl_levels)
  target_compile_definitions(prl_runner PRIVATE PRL_CHOOSES_LEVEL)
  prl_add_levels()
endif()
