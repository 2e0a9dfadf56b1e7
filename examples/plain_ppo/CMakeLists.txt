# The library lets the tests and a benchmark call the modes. It links nothing of prl's.
add_library(plain_ppo_modes STATIC ppo.cpp serial.cpp threads.cpp processes.cpp mpi.cpp)
target_compile_definitions(plain_ppo_modes PUBLIC OMPI_SKIP_MPICXX)
target_link_libraries(plain_ppo_modes PUBLIC TBB::tbb MPI::MPI_C PRIVATE prl_settings prl_torch)
# LibTorch finds a GPU only if its library for CUDA is loaded, although the program calls nothing in it.
if(EXISTS ${prl_torch_root}/lib/libtorch_cuda.so)
  target_link_libraries(plain_ppo_modes PRIVATE
    -Wl,--push-state,--no-as-needed ${prl_torch_root}/lib/libtorch_cuda.so -Wl,--pop-state)
endif()

add_executable(plain_ppo main.cpp)
target_link_libraries(plain_ppo PRIVATE plain_ppo_modes prl_settings prl_cold_code CLI11::CLI11 fmt::fmt)
set_target_properties(plain_ppo PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
