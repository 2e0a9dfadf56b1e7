# What does not depend on noise, counted in the hot loops. A sanitizer has its own malloc, which the count would replace.
if(PRL_SANITIZE)
  return()
endif()

add_executable(steady_loops
  allocation_count.cpp
  instruction_count.cpp
  learning_loops.cpp
  rank_collecting.cpp
  rank_loops.cpp
  serial_loops.cpp
  steady_loops.cpp
  thread_loops.cpp)
target_link_libraries(steady_loops PRIVATE
  prl_benchmark prl_tabular prl_mpi prl_environment_loops prl_build_info nlohmann_json::nlohmann_json)
