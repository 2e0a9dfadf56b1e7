# The programs that the manual offers for reading. They link no runner, which shows that the parts suffice.
# Their time goes to the libraries' kernels, so their own code is compiled for a short build.
foreach(method ppo reinforce dqn a3c parameter_server)
  set(example ${method}_from_parts)
  add_executable(${example} ${example}.cpp)
  target_link_libraries(${example} PRIVATE prl_settings prl_envs prl_algorithms prl_parallel prl_cold_code)
  set_target_properties(${example} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endforeach()
target_link_libraries(ppo_from_parts PRIVATE fmt::fmt)
target_link_libraries(parameter_server_from_parts PRIVATE prl_mpi)

if(PRL_WITH_TORCH)
  add_subdirectory(plain_ppo)
endif()
