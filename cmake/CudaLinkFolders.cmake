# CMake puts all of nvcc's library folders on the C++ compiler's link line. They include that of nvcc's host compiler,
# whose libstdc++ may be older than the C++ compiler's. Only the folders of CUDA's runtime are needed.
set(prl_runtime_folders "")
foreach(folder IN LISTS CMAKE_CUDA_IMPLICIT_LINK_DIRECTORIES)
  if(EXISTS ${folder}/libcudart_static.a OR EXISTS ${folder}/libcudadevrt.a)
    list(APPEND prl_runtime_folders ${folder})
  endif()
endforeach()
set(CMAKE_CUDA_IMPLICIT_LINK_DIRECTORIES ${prl_runtime_folders})
