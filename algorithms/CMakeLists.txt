# Learning rules: no MPI, no threads, no LibTorch.
add_library(prl_algorithms STATIC
  actor_critic.cpp
  actor_critic_loss.cpp
  actor_critic_presets.cpp
  actor_critic_setting.cpp
  adam.cpp
  backpropagation.cpp
  discounted_returns.cpp
  dqn.cpp
  dqn_loss.cpp
  dqn_presets.cpp
  dqn_setting.cpp
  flat_network.cpp
  generalised_advantage.cpp
  initialisation.cpp
  minibatch_plan.cpp
  network_setting.cpp
  normalisation/normalising_learner.cpp
  normalisation/running_moments.cpp
  optimiser.cpp
  orthogonal.cpp
  policy_rows.cpp
  ppo.cpp
  ppo_loss.cpp
  ppo_presets.cpp
  ppo_setting.cpp
  presets/cleanrl.cpp
  presets/stable.cpp
  presets/zoo.cpp
  replay/prioritised_replay.cpp
  replay/replay_buffer.cpp
  reinforce.cpp
  reinforce_presets.cpp
  reinforce_setting.cpp
  rmsprop.cpp
  rules.cpp
  tensor/tensor_learner.cpp
  torch_library.cpp
  vtrace.cpp)
target_link_libraries(prl_algorithms PUBLIC prl_core PRIVATE ${CMAKE_DL_LIBS})
# Found there when it is first asked for (torch_library.cpp).
if(NOT PRL_LEVEL)
  add_dependencies(prl_algorithms prl_torch_library)
endif()

# What includes LibTorch's C++ frontend: the network by autograd, and rules on tensors for rollouts that lie in a GPU's
# memory. It is loaded, not linked, and has its own copy of what it needs from prl_algorithms.
add_library(prl_torch_library SHARED
  autograd_network.cpp
  minibatch_plan.cpp
  tensor/tensor_actor_critic.cpp
  tensor/tensor_network.cpp
  tensor/tensor_optimiser.cpp
  tensor/tensor_policy.cpp
  tensor/tensor_ppo.cpp
  tensor/tensor_rule.cpp
  torch_entry.cpp)
target_precompile_headers(prl_torch_library PRIVATE <torch/torch.h>)
# Each file would instantiate LibTorch's templates again, which takes longer than its own code.
set_target_properties(prl_torch_library PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_link_libraries(prl_torch_library PRIVATE prl_settings prl_torch ${CMAKE_DL_LIBS})
set_target_properties(prl_torch_library PROPERTIES
  OUTPUT_NAME prl_torch
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib
  DEFINE_SYMBOL "" # or the precompiled header would not fit others
  INSTALL_RPATH ${prl_torch_root}/lib)
if(NOT PRL_SANITIZE)
  target_link_options(prl_torch_library PRIVATE LINKER:--no-undefined)
endif()
install(TARGETS prl_torch_library LIBRARY DESTINATION lib)

# Tabular rules: no LibTorch, no threads.
add_library(prl_tabular STATIC
  tabular/epsilon_schedule.cpp
  tabular/number_list.cpp
  tabular/step_size.cpp)
target_link_libraries(prl_tabular PUBLIC prl_core)
