# Programs that experiments need beside prl.
add_executable(pendulum_optimum programs/pendulum_optimum.cpp)
target_link_libraries(pendulum_optimum
  PRIVATE prl_atomic_file prl_envs TBB::tbb nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt)
set_target_properties(pendulum_optimum PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

add_executable(gossip_mixing programs/gossip_mixing.cpp)
target_link_libraries(gossip_mixing PRIVATE prl_atomic_file prl_parallel prl_cold_code nlohmann_json::nlohmann_json CLI11::CLI11 fmt::fmt)
set_target_properties(gossip_mixing PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

add_executable(delay_relay hosts/delay_relay.cpp)
target_link_libraries(delay_relay PRIVATE prl_settings prl_cold_code CLI11::CLI11)
set_target_properties(delay_relay PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

add_executable(exchange_seconds hosts/exchange_seconds.cpp)
target_link_libraries(exchange_seconds PRIVATE prl_atomic_file prl_mpi nlohmann_json::nlohmann_json CLI11::CLI11)
set_target_properties(exchange_seconds PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

find_package(Threads REQUIRED)
add_executable(core_distance programs/core_distance.cpp)
target_link_libraries(core_distance PRIVATE fmt::fmt Threads::Threads)
set_target_properties(core_distance PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# What `make reproduce` runs. It needs no test and only one benchmark.
if(PRL_WITH_TORCH)
  add_custom_target(reproduce_programs)
  add_dependencies(reproduce_programs
    prl prl_torch_library pendulum_optimum gossip_mixing delay_relay exchange_seconds core_distance codecs)
endif()
