# The programs that use a GPU, linked again with stand-ins for the driver, the kernels and LibTorch's CUDA library.
# They lie in this folder of the build and are never installed. tests/support/stand_in.py runs them.

# A library that is loaded answers to its soname, so the product finds the stand-ins where it asks for the real ones.
add_library(stand_in_driver SHARED driver.cpp)
target_link_libraries(stand_in_driver PRIVATE prl_settings prl_cold_code)
set_target_properties(stand_in_driver PROPERTIES OUTPUT_NAME cuda SOVERSION 1 LIBRARY_OUTPUT_DIRECTORY driver)
# The CUDA runtime closes a driver that it cannot use, which would unmap the code of this one's running thread.
target_link_options(stand_in_driver PRIVATE LINKER:-z,nodelete)

add_library(stand_in_torch SHARED torch_cuda.cpp)
target_link_libraries(stand_in_torch PRIVATE prl_settings prl_cold_code prl_torch stand_in_driver prl_torch_library)
target_link_options(stand_in_torch PRIVATE LINKER:--no-as-needed)
set_target_properties(stand_in_torch PROPERTIES OUTPUT_NAME torch_cuda LIBRARY_OUTPUT_DIRECTORY torch)
# A program opens the libprl_torch.so in the nearest lib folder. This one is the stand-in, which brings the real one along.
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/lib)
file(CREATE_LINK ../torch/libtorch_cuda.so ${CMAKE_CURRENT_BINARY_DIR}/lib/libprl_torch.so SYMBOLIC)

add_library(stand_in_kernels OBJECT kernels.cpp)
target_link_libraries(stand_in_kernels PUBLIC prl_device stand_in_driver PRIVATE prl_cold_code)

# The stand-in's object comes before the libraries, so the linker takes no kernel launch from those.
foreach(program prl gpu_tests)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  add_executable(stand_in_${program} $<TARGET_OBJECTS:${program}>)
  target_link_libraries(stand_in_${program} PRIVATE stand_in_kernels ${libraries})
  set_target_properties(stand_in_${program} PROPERTIES OUTPUT_NAME ${program} LINKER_LANGUAGE CXX)
  add_dependencies(stand_in_${program} stand_in_torch)
endforeach()
