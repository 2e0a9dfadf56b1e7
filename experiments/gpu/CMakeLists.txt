# What checks and times the GPU kernels (experiments/gpu.sh), with nothing of the suite's other packages.
file(GLOB prl_gpu_rows CONFIGURE_DEPENDS *.cpp)
list(FILTER prl_gpu_rows EXCLUDE REGEX learner_rows)
add_library(prl_gpu_rows STATIC ${prl_gpu_rows})
find_package(Threads REQUIRED)
target_link_libraries(prl_gpu_rows PUBLIC prl_device PRIVATE Threads::Threads)

add_executable(gpu_kernels ../programs/gpu_kernels.cpp)
target_link_libraries(gpu_kernels PRIVATE prl_gpu_rows)
set_target_properties(gpu_kernels PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Where there is a LibTorch, its learner on the kernels' memory, and the learners of --device cuda.
if(TARGET prl_torch_library)
  add_executable(gpu_learning ../programs/gpu_learning.cpp learner_rows.cpp)
  target_link_libraries(gpu_learning PRIVATE prl_gpu_rows prl_algorithms)
  add_dependencies(gpu_learning prl_torch_library)
  set_target_properties(gpu_learning PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()
