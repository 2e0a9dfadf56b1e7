# prl with one more environment. After `make install PREFIX=DIR`:
#   cmake -S . -B build -DCMAKE_PREFIX_PATH=DIR && cmake --build build
#   build/slider train --env Slider-v0 --preset fast --collect mpi --workers 2
cmake_minimum_required(VERSION 3.25)
project(slider C CXX)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
find_package(prl REQUIRED)
add_executable(slider slider.cpp)
target_link_libraries(slider PRIVATE prl::runner)
