# GPU kernels: bodies that the host compiles and tests, too; CUDA files where there is a compiler for them.
if(prl_cuda_version)
  add_library(prl_cuda STATIC
    platform/cuda_device.cu rollouts/policy_rollout_run.cu learning/ppo_gradient_run.cu learning/table_training_run.cu)
  target_link_libraries(prl_cuda PRIVATE $<BUILD_INTERFACE:prl_cuda_settings>)
  target_compile_definitions(prl_cuda PRIVATE
    PRL_CUDA_VERSION="${prl_cuda_version}" PRL_CUDA_TARGETS="${prl_cuda_target_names}")
  set_target_properties(prl_cuda PROPERTIES 
    CUDA_ARCHITECTURES "${prl_cuda_code}" CUDA_STANDARD_REQUIRED OFF)
endif()

add_library(prl_device STATIC
  rollouts/policy_rollout_run.cpp
  learning/ppo_gradient_run.cpp
  learning/table_training_run.cpp
  rollouts/rollout_memory.cpp
  rollouts/rollout_network.cpp
  platform/cuda_driver.cpp)
target_link_libraries(prl_device PUBLIC prl_envs PRIVATE prl_environment_loops ${CMAKE_DL_LIBS})
if(prl_cuda_version)
  target_link_libraries(prl_device PUBLIC prl_cuda)
else()
  target_sources(prl_device PRIVATE platform/without_cuda.cpp)
endif()
# On the host these kernels are checked and not raced, and -O3 would take a tenth of the time to the first run.
set_source_files_properties(rollouts/policy_rollout_run.cpp learning/ppo_gradient_run.cpp PROPERTIES COMPILE_OPTIONS
  $<$<CONFIG:Release>:-O1>)
prl_hot_sources(prl_device rollouts/policy_rollout_run.cpp learning/ppo_gradient_run.cpp learning/table_training_run.cpp)
