# Google Benchmark, one program a subject; benchmarks/run_all.py runs what lies in this folder of the build.
add_library(prl_benchmark STATIC micro/support/harness.cpp micro/support/preset_network.cpp micro/support/required_work.cpp
  micro/support/strict_reporter.cpp micro/support/thread_timing.cpp)
try_run(probe_status probe_built SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/micro/support/thread_timing_probe.cpp NO_CACHE
  LINK_LIBRARIES benchmark::benchmark COMPILE_OUTPUT_VARIABLE probe_log RUN_OUTPUT_STDOUT_VARIABLE thread_timing)
if(NOT probe_built OR NOT probe_status EQUAL 0)
  message(FATAL_ERROR "A program that uses Google Benchmark does not run here: ${probe_log}")
endif()
set_source_files_properties(micro/support/thread_timing.cpp PROPERTIES COMPILE_DEFINITIONS "${thread_timing}")
target_link_libraries(prl_benchmark
  PUBLIC prl_envs prl_simulators prl_algorithms prl_parallel benchmark::benchmark
  PRIVATE prl_build_info)

# Every program that `make bench` can run.
add_custom_target(benchmark_programs)
# Every program that `make limits` runs.
add_custom_target(limit_programs)

# The headers that most benchmarks include, compiled once.
file(CONFIGURE OUTPUT headers.cpp CONTENT "")
add_library(prl_benchmark_headers OBJECT headers.cpp)
target_link_libraries(prl_benchmark_headers PRIVATE prl_settings benchmark::benchmark)
target_precompile_headers(prl_benchmark_headers PRIVATE ${prl_standard_headers} <filesystem> <benchmark/benchmark.h>)

# prl_add_benchmark(NAME LIBRARY...): the program of benchmarks/NAME.cpp.
function(prl_add_benchmark path)
  get_filename_component(name ${path} NAME)
  add_executable(${name} ${path}.cpp)
  target_link_libraries(${name} PRIVATE prl_benchmark ${ARGN})
  if(path MATCHES "^micro/")
    add_dependencies(benchmark_programs ${name})
  elseif(CMAKE_CURRENT_SOURCE_DIR MATCHES "/limits$")
    add_dependencies(limit_programs ${name})
  endif()
  # These two libraries add compiler options, which a precompiled header would have to share.
  if(NOT "prl_torch" IN_LIST ARGN AND NOT "prl_environment_loops" IN_LIST ARGN)
    target_precompile_headers(${name} REUSE_FROM prl_benchmark_headers)
  endif()
endfunction()

prl_add_benchmark(micro/codecs)
prl_add_benchmark(micro/dqn_update)
prl_add_benchmark(micro/environment_stepping prl_environment_loops)
prl_add_benchmark(micro/gpu_launches prl_device)
prl_add_benchmark(micro/images)
prl_add_benchmark(micro/ppo_update)
prl_add_benchmark(micro/replay)
prl_add_benchmark(micro/policy_update)
prl_add_benchmark(micro/returns)
prl_add_benchmark(micro/round_update)
prl_add_benchmark(micro/schedule)
prl_add_benchmark(micro/shared_steps)
prl_add_benchmark(micro/tabular_updates prl_tabular)
prl_add_benchmark(micro/thread_team)
if(TARGET prl_mujoco_headers)
  prl_add_benchmark(micro/simulator_stepping prl_simulators prl_mujoco_headers prl_runner fmt::fmt)
  configure_file(micro/global_draws.py global_draws.py COPYONLY)
else()
  # `make bench` asks for this target where a filter names its rows.
  add_custom_target(simulator_stepping)
endif()

if(PRL_WITH_TORCH)
  add_dependencies(prl_benchmark prl_torch_library)

  add_library(prl_torch_policy STATIC micro/support/torch_policy.cpp)
  target_precompile_headers(prl_torch_policy REUSE_FROM prl_torch_library)
  target_link_libraries(prl_torch_policy PUBLIC prl_core PRIVATE prl_torch)

  prl_add_benchmark(micro/layer_products prl_torch)
  target_precompile_headers(layer_products REUSE_FROM prl_torch_library)
  prl_add_benchmark(micro/policy_inference prl_torch_policy)
endif()

# Programs that also have benchmarks of MPI ranks.
add_library(prl_mpi_benchmark STATIC micro/support/isolated_rounds.cpp micro/support/mpi_harness.cpp
  micro/support/timed_rounds.cpp)
target_link_libraries(prl_mpi_benchmark PUBLIC prl_benchmark prl_mpi prl_runner)

prl_add_benchmark(micro/transport prl_mpi_benchmark)
prl_add_benchmark(micro/agreement prl_mpi_benchmark)
prl_add_benchmark(micro/collection prl_mpi_benchmark)
prl_add_benchmark(micro/parameter_meetings prl_mpi_benchmark)
prl_add_benchmark(micro/parameter_server prl_mpi_benchmark)
prl_add_benchmark(micro/table_agreements prl_mpi_benchmark)
prl_add_benchmark(micro/training_round prl_mpi_benchmark)
target_sources(training_round PRIVATE micro/costly_rounds.cpp micro/large_rounds.cpp micro/round_matrix.cpp
  micro/step_cost_rounds.cpp)
if(PRL_WITH_TORCH)
  prl_add_benchmark(micro/plain_rounds prl_mpi_benchmark plain_ppo_modes)
endif()
prl_add_benchmark(micro/user_module prl_mpi_benchmark)
# That program looks for its networks beside itself, so it holds no path of the checkout.
configure_file(../examples/my_net.py my_net.py COPYONLY)

add_subdirectory(limits)
add_subdirectory(steady)
