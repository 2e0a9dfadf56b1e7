# What checks and times the GPU kernels (experiments/gpu.sh), with nothing of the suite's other packages.

# The kernels that are only measured, and that prl never runs.
add_library(prl_measured_kernels STATIC
  kernels/q_learning_run.cpp kernels/random_step_run.cpp kernels/rollout_replay.cpp kernels/transfer_run.cpp)
target_link_libraries(prl_measured_kernels PUBLIC prl_device PRIVATE prl_environment_loops)
if(prl_cuda_version)
  add_library(prl_measured_cuda STATIC kernels/q_learning_run.cu kernels/random_step_run.cu kernels/transfer_run.cu)
  target_link_libraries(prl_measured_cuda PRIVATE prl_cuda_settings prl_cuda)
  set_target_properties(prl_measured_cuda PROPERTIES CUDA_ARCHITECTURES "${prl_cuda_code}" CUDA_STANDARD_REQUIRED OFF)
  target_link_libraries(prl_measured_kernels PUBLIC prl_measured_cuda)
else()
  target_sources(prl_measured_kernels PRIVATE kernels/without_cuda.cpp)
endif()

file(GLOB prl_gpu_rows CONFIGURE_DEPENDS *.cpp)
list(FILTER prl_gpu_rows EXCLUDE REGEX "/(gpu_kernels|gpu_learning|learner_rows)\\.cpp$")
add_library(prl_gpu_rows STATIC ${prl_gpu_rows})
find_package(Threads REQUIRED)
target_link_libraries(prl_gpu_rows PUBLIC prl_measured_kernels PRIVATE Threads::Threads)

add_executable(gpu_kernels gpu_kernels.cpp)
target_link_libraries(gpu_kernels PRIVATE prl_gpu_rows)
set_target_properties(gpu_kernels PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Where there is a LibTorch, its learner on the kernels' memory, and the learners of --device cuda.
if(TARGET prl_torch_library)
  add_executable(gpu_learning gpu_learning.cpp learner_rows.cpp)
  target_link_libraries(gpu_learning PRIVATE prl_gpu_rows prl_algorithms)
  add_dependencies(gpu_learning prl_torch_library)
  set_target_properties(gpu_learning PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()
