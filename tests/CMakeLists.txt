# Catch2 programs, one a subject; MPI programs under mpirun; Python tests through pytest.
add_library(prl_test_main STATIC support/catch2_main.cpp)
target_link_libraries(prl_test_main PUBLIC prl_settings Catch2::Catch2 PRIVATE prl_cold_code)
# g++ 12 sees an uninitialised value in Catch2 2's header when a sanitizer is on.
target_compile_options(prl_test_main PRIVATE -Wno-maybe-uninitialized)

# What all tests include, read once. Not with the entry point, which sets up Catch2 before it includes it.
file(CONFIGURE OUTPUT headers.cpp CONTENT "")
add_library(prl_test_headers OBJECT headers.cpp)
target_link_libraries(prl_test_headers PRIVATE prl_settings Catch2::Catch2)
target_precompile_headers(prl_test_headers PRIVATE
  <algorithm> <atomic> <chrono> <cmath> <filesystem> <functional> <memory> <random> <span> <string> <thread> <vector>
  ${CMAKE_CURRENT_SOURCE_DIR}/support/catch2.hpp)

# Newer versions of g++ tie two target options to the optimisation level, and refuse a precompiled header if they differ.
check_cxx_compiler_flag(-munroll-only-small-loops PRL_LEVEL_SETS_TARGET_OPTIONS)

# Only a test that hangs takes this long. The slowest takes 20 s, and eight times as long beside six busy loops.
set(prl_hang_seconds 900)

# prl_link_tests(PROGRAM SOURCE LIBRARY...): with LibTorch where SOURCE includes it.
function(prl_link_tests name source)
  target_link_libraries(${name} PRIVATE prl_test_main ${ARGN})
  if(PRL_LEVEL_SETS_TARGET_OPTIONS AND "prl_cold_code" IN_LIST ARGN)
    target_compile_options(${name} PRIVATE "$<$<CONFIG:Release>:-munroll-only-small-loops;-mvzeroupper>")
  endif()
  file(STRINGS ${source} includes_torch REGEX "#include <torch/")
  if(includes_torch)
    target_link_libraries(${name} PRIVATE prl_torch)
    target_precompile_headers(${name} REUSE_FROM prl_torch_library)
  else()
    target_precompile_headers(${name} REUSE_FROM prl_test_headers)
  endif()
endfunction()

# prl_add_program(NAME LIBRARY...): the program of tests/NAME.cpp.
function(prl_add_program path)
  get_filename_component(name ${path} NAME)
  add_executable(${name} ${path}.cpp)
  prl_link_tests(${name} ${path}.cpp ${ARGN})
endfunction()

# `make test` builds this target, and runs the tests with the label "main": the Catch2 tests of these two folders, the
# tests of the three collectors and of all-reduce, and the Python tests of main_tests.txt.
set(prl_main_folders "^(algorithms|envs)/")
set(prl_main_parallel_tests "^parallel/.*/(parallel|mpi)_((thread_|process_)?collector|agreement|collective)_test$")
add_custom_target(main_test_programs)
add_dependencies(main_test_programs prl core_distance prl_torch_library returns fake_machine)

# prl_label_if_main(PATH PROGRAM): PROGRAM runs the tests of tests/PATH.cpp.
function(prl_label_if_main path program)
  if(path MATCHES ${prl_main_folders} OR path MATCHES ${prl_main_parallel_tests})
    get_filename_component(name ${path} NAME)
    set_tests_properties(${name} PROPERTIES LABELS main)
    add_dependencies(main_test_programs ${program})
  endif()
endfunction()

# prl_add_test(NAME LIBRARY...): such a program, run by ctest.
function(prl_add_test path)
  get_filename_component(name ${path} NAME)
  prl_add_program(${path} ${ARGN})
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${prl_hang_seconds})
  prl_label_if_main(${path} ${name})
endfunction()

# prl_add_test_group(GROUP "NAME;..." LIBRARY...): the tests of these files.
#
# Most of a test's compile time goes to templates that its neighbours instantiate too. A release build therefore compiles
# the files as one program, GROUP, which ctest runs once for each file. `ninja NAME` still builds a file's own program.
function(prl_add_test_group group paths)
  list(LENGTH paths count)
  if(count LESS 2 OR NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    foreach(path ${paths})
      prl_add_test(${path} ${ARGN})
    endforeach()
    return()
  endif()

  # Each file gets a namespace, which keeps its private names apart. Its headers are included before, outside of that.
  set(headers "")
  set(bodies "")
  foreach(path ${paths})
    get_filename_component(name ${path} NAME)
    file(STRINGS ${path}.cpp includes REGEX "^#include ")
    list(APPEND headers ${includes})
    string(APPEND bodies "namespace ${name} {\n#include \"tests/${path}.cpp\"\n}\n")

    prl_add_program(${path} ${ARGN})
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    add_test(NAME ${name} COMMAND ${group} --filenames-as-tags "[#${name}]~[long]")
    set_tests_properties(${name} PROPERTIES TIMEOUT ${prl_hang_seconds})
    prl_label_if_main(${path} ${group})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path}.cpp)
  endforeach()
  list(REMOVE_DUPLICATES headers)
  list(JOIN headers "\n" headers)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${group}.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "${headers}\n${bodies}")
  add_executable(${group} ${source})
  prl_link_tests(${group} ${source} ${ARGN})
endfunction()

# prl_add_tests(FOLDER LIBRARY...): every test below tests/FOLDER but those for MPI.
function(prl_add_tests folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${folder}/*_test.cpp)
  list(FILTER sources EXCLUDE REGEX "/mpi_")
  set(plain "")
  set(with_torch "")
  set(main "")
  foreach(source ${sources})
    string(REGEX REPLACE "\\.cpp$" "" path ${source})
    file(STRINGS ${source} includes_torch REGEX "#include <torch/")
    if(includes_torch)
      list(APPEND with_torch ${path})
    elseif(path MATCHES ${prl_main_parallel_tests})
      list(APPEND main ${path})
    else()
      list(APPEND plain ${path})
    endif()
  endforeach()
  prl_add_test_group(${folder}_tests "${plain}" ${ARGN})
  prl_add_test_group(${folder}_main_tests "${main}" ${ARGN})
  prl_add_test_group(${folder}_torch_tests "${with_torch}" ${ARGN})
endfunction()

set(prl_gymnasium_records ${CMAKE_CURRENT_BINARY_DIR}/gymnasium_records)
add_library(prl_records_folder INTERFACE)
target_compile_definitions(prl_records_folder INTERFACE PRL_GYMNASIUM_RECORDS="${prl_gymnasium_records}")

add_library(prl_rollout_replay STATIC support/rollout_replay.cpp)
target_link_libraries(prl_rollout_replay PUBLIC prl_device PRIVATE prl_cold_code)

# The first two instantiate the vectorised loops of headers. What the others test is optimised in its library.
prl_add_tests(core prl_envs prl_algorithms)
prl_add_tests(envs prl_simulators $<TARGET_NAME_IF_EXISTS:prl_mujoco_headers> prl_tabular prl_records_folder)
prl_add_tests(algorithms prl_envs prl_algorithms prl_tabular prl_parallel prl_cold_code)
foreach(program algorithms_torch_tests robust_normalisation_test)
  if(TARGET ${program})
    target_link_libraries(${program} PRIVATE prl_torch_library)
  endif()
endforeach()
prl_add_tests(device prl_rollout_replay prl_algorithms prl_cold_code)
foreach(program device_tests device_tensor_learner_test)
  if(TARGET ${program})
    add_dependencies(${program} prl_torch_library)
  endif()
endforeach()
prl_add_tests(parallel prl_parallel prl_envs prl_tabular prl_cold_code)
prl_add_tests(runner prl_runner prl_cold_code)
prl_add_tests(examples plain_ppo_modes prl_envs prl_algorithms prl_cold_code)
prl_add_tests(benchmarks prl_benchmark nlohmann_json::nlohmann_json)

# One program in every type of build, since experiments/gpu.sh and compute-sanitizer start it by this name.
add_executable(gpu_tests gpu/gpu_learners_test.cpp gpu/gpu_rollouts_test.cpp gpu/gpu_tables_test.cpp)
prl_link_tests(gpu_tests gpu/gpu_learners_test.cpp prl_rollout_replay prl_runner prl_cold_code)
add_dependencies(gpu_tests prl_torch_library)

add_subdirectory(stand_in)
add_test(NAME gpu_tests COMMAND gpu_tests)
add_test(NAME gpu_tests_on_stand_in COMMAND stand_in_gpu_tests "[small],[learner]")
set_tests_properties(gpu_tests gpu_tests_on_stand_in PROPERTIES TIMEOUT ${prl_hang_seconds})

add_library(fake_machine MODULE support/fake_cpus.c support/fake_limits.c)
target_link_libraries(fake_machine PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(fake_machine PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

add_executable(convolution_passes algorithms/networks/convolution_passes.cpp)
target_link_libraries(convolution_passes PRIVATE prl_runner)

# The real Gymnasium's steps are recorded first, by the Python that runs the tests.
add_test(NAME gymnasium_records
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/envs/record_trajectories.py ${prl_gymnasium_records})
set_tests_properties(gymnasium_records PROPERTIES FIXTURES_SETUP gymnasium TIMEOUT ${prl_hang_seconds})
set_tests_properties(gymnasium_test PROPERTIES FIXTURES_REQUIRED gymnasium)
add_test(NAME gymnasium_tables
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/envs/record_tables.py ${prl_gymnasium_records})
set_tests_properties(gymnasium_tables PROPERTIES FIXTURES_SETUP gymnasium_tables TIMEOUT ${prl_hang_seconds})

add_test(NAME mujoco_records
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/envs/record_mujoco.py ${prl_gymnasium_records})
set_tests_properties(mujoco_records PROPERTIES FIXTURES_SETUP mujoco TIMEOUT ${prl_hang_seconds})
set_tests_properties(mujoco_test PROPERTIES FIXTURES_REQUIRED mujoco)
if(TARGET envs_tests)
  add_test(NAME mujoco_long_test COMMAND envs_tests "[long]")
  set_tests_properties(mujoco_long_test PROPERTIES TIMEOUT ${prl_hang_seconds} COST 60)
endif()

add_test(NAME simple_spread_records
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/envs/record_simple_spread.py ${prl_gymnasium_records})
set_tests_properties(simple_spread_records PROPERTIES FIXTURES_SETUP simple_spread TIMEOUT ${prl_hang_seconds})
set_tests_properties(simple_spread_test PROPERTIES FIXTURES_REQUIRED simple_spread)
# mpe2 is optional.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import mpe2" RESULT_VARIABLE prl_lacks_mpe2 OUTPUT_QUIET ERROR_QUIET)
if(prl_lacks_mpe2)
  set_tests_properties(simple_spread_records simple_spread_test PROPERTIES DISABLED ON)
endif()

set_tests_properties(tabular_gymnasium_test PROPERTIES FIXTURES_REQUIRED gymnasium_tables)
set_tests_properties(gymnasium_records gymnasium_tables mujoco_records simple_spread_records PROPERTIES LABELS main)

# The hot kernels for this machine and for each level of x86-64, as a portable build has them. The level is linked behind
# prl_settings, since of two -march the last one counts.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  set(prl_kernel_sources core/learner.cpp core/numerics/matrix_product.cpp core/numerics/sparse_product.cpp
    core/policies/network_layout.cpp core/policies/output_head.cpp
    core/policies/policy_kernel.cpp core/process/torch_symbol.cpp core/process/installed_file.cpp core/numerics/transpose.cpp algorithms/optimisers/adam.cpp algorithms/networks/flat_network.cpp
    algorithms/networks/dense_passes.cpp algorithms/networks/lstm_passes.cpp core/policies/lstm.cpp core/policies/image_encoder.cpp
    algorithms/networks/hidden_layers.cpp core/process/parallel_pieces.cpp parallel/transport/codec/half_codec.cpp)
  list(TRANSFORM prl_kernel_sources PREPEND ${CMAKE_SOURCE_DIR}/)
  add_executable(kernel_results_native core/kernel_results.cpp)
  target_link_libraries(kernel_results_native PRIVATE prl_algorithms prl_parallel)
  foreach(level x86-64 x86-64-v3 x86-64-v4)
    add_executable(kernel_results_${level} core/kernel_results.cpp ${prl_kernel_sources})
    add_library(prl_kernel_level_${level} INTERFACE)
    target_compile_options(prl_kernel_level_${level} INTERFACE -march=${level})
    target_link_libraries(kernel_results_${level} PRIVATE prl_settings prl_kernel_level_${level} ${CMAKE_DL_LIBS})
    target_compile_definitions(kernel_results_${level} PRIVATE PRL_KERNEL_LEVEL="${level}")
  endforeach()
endif()

# MPI programs, each with 1 to 4 ranks.
set(prl_start_ranks ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/support/start_ranks.py)
file(GLOB_RECURSE prl_mpi_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} mpi_*_test.cpp)
list(TRANSFORM prl_mpi_tests REPLACE "\\.cpp$" "")
foreach(source ${prl_mpi_tests})
  get_filename_component(name ${source} NAME)
  prl_add_program(${source} prl_mpi prl_envs prl_cold_code)
  foreach(ranks 1 2 3 4)
    add_test(NAME ${name}_${ranks} COMMAND ${prl_start_ranks} ${ranks} $<TARGET_FILE:${name}>)
    set_tests_properties(${name}_${ranks} PROPERTIES TIMEOUT ${prl_hang_seconds} PROCESSORS 2)
  endforeach()
  if(source MATCHES ${prl_main_parallel_tests})
    set_tests_properties(${name}_2 PROPERTIES LABELS main)
    add_dependencies(main_test_programs ${name})
  endif()
endforeach()
# With more ranks than cores, Open MPI yields the core at every poll. Beside other work each of this test's thousands of
# meetings would then wait for many time slices. prl's ranks sleep between their polls anyway.
set_tests_properties(mpi_pair_averaging_test_3 mpi_pair_averaging_test_4 PROPERTIES
  ENVIRONMENT OMPI_MCA_mpi_yield_when_idle=0)

# The program itself and the Python side.
add_test(NAME include_layers
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_include_layers.py ${CMAKE_SOURCE_DIR})

# `make test` shows the progress log while the tests run.
function(prl_add_pytest name)
  add_test(NAME pytest_${name} COMMAND ${Python3_EXECUTABLE} -m pytest -q -p no:cacheprovider --durations=100
    --continue-on-collection-errors --progress-log=${CMAKE_BINARY_DIR}/test_progress.log ${ARGN}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(pytest_${name} PROPERTIES TIMEOUT 7200 ENVIRONMENT "PRL_BUILD_DIR=${CMAKE_BINARY_DIR}")
endfunction()

# Each line is a test of its own for ctest, which so shows their progress. The long groups below leave them out.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS main_tests.txt)
file(STRINGS main_tests.txt prl_main_pytests REGEX "^tests/")
foreach(test ${prl_main_pytests})
  string(REGEX REPLACE "^tests/([a-z]+)/(.*/)?test_([a-z_0-9]+)\\.py.*" "\\1_\\3" name ${test})
  prl_add_pytest(${name} ${test})
  set_tests_properties(pytest_${name} PROPERTIES LABELS main COST 10)
endforeach()
# The longest one starts first.
set_tests_properties(pytest_plots_report PROPERTIES COST 20)
list(TRANSFORM prl_main_pytests PREPEND --deselect= OUTPUT_VARIABLE prl_without_main_pytests)

# These count all processes of a user, or all network namespaces of the machine, so nothing may run beside them.
set(prl_counts_processes tests/cli/faults/test_process_limit.py)
set(prl_counts_namespaces tests/cli/modes/test_hosts.py::test_nothing_is_left_however_it_ends)
prl_add_pytest(process_limit ${prl_counts_processes})
prl_add_pytest(namespaces ${prl_counts_namespaces})
set_tests_properties(pytest_process_limit pytest_namespaces PROPERTIES RUN_SERIAL ON)

# The long groups follow all tests above. They often wait for a program, so two groups run at a time, with more workers
# than cores.
get_directory_property(prl_short_tests TESTS)
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/tools/jobs.sh OUTPUT_VARIABLE prl_jobs OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)
set(PRL_JOBS ${prl_jobs} CACHE STRING "The number of cores for which pytest's workers are counted")
set(prl_cores ${PRL_JOBS})
if(prl_cores LESS 2)
  set(prl_half_of_cores 1)
else()
  math(EXPR prl_half_of_cores "${prl_cores} / 2")
endif()
math(EXPR prl_cores_and_one "${prl_cores} + 1")
math(EXPR prl_half_and_one "${prl_half_of_cores} + 1")

# prl_add_long_pytest(NAME COST ARGUMENT...): the group with the highest cost, roughly its CPU seconds, starts first.
function(prl_add_long_pytest name cost)
  prl_add_pytest(${name} --dist loadfile ${prl_without_main_pytests} ${ARGN})
  set_tests_properties(pytest_${name} PROPERTIES COST ${cost} PROCESSORS ${prl_half_of_cores} DEPENDS "${prl_short_tests}")
endfunction()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS report_tests.txt)
file(STRINGS report_tests.txt prl_report_pytests REGEX "^tests/")
list(TRANSFORM prl_report_pytests PREPEND --ignore= OUTPUT_VARIABLE prl_without_report_pytests)
# xdist would leave the files with the fewest tests to the end, and some of those take longest.
prl_add_long_pytest(cli 800 -n ${prl_cores_and_one} --no-loadscope-reorder
  --ignore ${prl_counts_processes} ${prl_without_report_pytests} tests/cli)
prl_add_long_pytest(cli_reports 250 -n ${prl_half_and_one} --no-loadscope-reorder
  --deselect ${prl_counts_namespaces} ${prl_report_pytests})
prl_add_long_pytest(python 200 -n ${prl_half_and_one} tests/python tests/experiments tests/tools
  tests/examples)
# `make test ALL=pages` runs this group alone, and builds only the program for it.
prl_add_long_pytest(pages 100 -n ${prl_cores} tests/plots)
set_tests_properties(pytest_pages PROPERTIES LABELS pages)
if(PRL_NATIVE AND CMAKE_BUILD_TYPE STREQUAL "Release")
  prl_add_long_pytest(package 150 -n 2 tests/package)
  set_tests_properties(pytest_package PROPERTIES LABELS reports)
endif()
# This group ends last, and then has the machine to itself.
prl_add_long_pytest(benchmarks 70 -n ${prl_cores_and_one} tests/benchmarks)
# `.ci/run reports` runs the tests with this label, and `.ci/run program` all others.
set_property(TEST pytest_cli_reports pytest_python pytest_pages pytest_benchmarks APPEND PROPERTY LABELS reports)

# Tests start some thousand interpreters, which would each compile the same modules. All ranks are on this host, so
# Open MPI need not search for network hardware at each launch. The idle threads of NumPy's BLAS and of PyTorch would
# spin on cores that other tests need.
set(prl_test_environment
  PYTHONDONTWRITEBYTECODE=unset: OMPI_MCA_pml=set:ob1 OPENBLAS_NUM_THREADS=set:1 OMP_WAIT_POLICY=set:passive)
# With hwloc's display plugin, mpirun hangs beside a TensorBoard.
list(APPEND prl_test_environment HWLOC_PLUGINS_BLACKLIST=set:hwloc_gl)
get_directory_property(prl_all_tests TESTS)
set_tests_properties(${prl_all_tests} PROPERTIES ENVIRONMENT_MODIFICATION "${prl_test_environment}")
