# find_package(prl) gives prl::runner and the libraries below it, such as prl::core, with the flags they were built with.
include(CMakeFindDependencyMacro)
enable_language(C) # for MPI's C library
find_dependency(Threads)
find_dependency(TBB)
find_dependency(MPI COMPONENTS C)
find_dependency(PkgConfig)
pkg_check_modules(hwloc REQUIRED IMPORTED_TARGET hwloc>=2.1)
find_dependency(nlohmann_json)
find_dependency(CLI11)
find_dependency(fmt)
find_dependency(tomlplusplus)
find_dependency(ZLIB)
include(${CMAKE_CURRENT_LIST_DIR}/prlTargets.cmake)

# A program looks in a folder lib beside or above it for the library that keeps mpirun on the loopback interface.
configure_file(${CMAKE_CURRENT_LIST_DIR}/../../libprl_loopback.so ${CMAKE_BINARY_DIR}/lib/libprl_loopback.so COPYONLY)
