# Threads, processes and agreement: no LibTorch, no losses. MPI is a library of its own.
file(GLOB_RECURSE prl_parallel_sources CONFIGURE_DEPENDS *.cpp)
set(prl_mpi_sources ${prl_parallel_sources})
list(FILTER prl_mpi_sources INCLUDE REGEX "/mpi_[^/]*$")
list(FILTER prl_parallel_sources EXCLUDE REGEX "/mpi_[^/]*$")

add_library(prl_parallel STATIC ${prl_parallel_sources})
target_link_libraries(prl_parallel PUBLIC prl_core TBB::tbb Threads::Threads PRIVATE PkgConfig::hwloc)

add_library(prl_mpi STATIC ${prl_mpi_sources})
# The deprecated C++ bindings would need a library of their own.
target_compile_definitions(prl_mpi PUBLIC OMPI_SKIP_MPICXX)
target_link_libraries(prl_mpi PUBLIC prl_parallel MPI::MPI_C)
