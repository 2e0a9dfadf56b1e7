# Forwarding headers for the include paths of the first release, generated into the build folder.
include_guard(GLOBAL)

set(prl_released_headers ${CMAKE_BINARY_DIR}/released)
target_include_directories(prl_settings INTERFACE $<BUILD_INTERFACE:${prl_released_headers}>)

function(prl_forward_header old new)
  file(CONFIGURE OUTPUT ${prl_released_headers}/${old}.hpp CONTENT "#pragma once\n#include \"${new}.hpp\"\n")
endfunction()

function(prl_moved_headers old_folder new_folder)
  foreach(name IN LISTS ARGN)
    prl_forward_header(${old_folder}/${name} ${new_folder}/${name})
  endforeach()
endfunction()

prl_forward_header(algorithms/rules algorithms/registry)
prl_moved_headers(algorithms algorithms/actor_critic actor_critic actor_critic_loss actor_critic_presets
  actor_critic_setting)
prl_moved_headers(algorithms algorithms/dqn dqn dqn_loss dqn_presets dqn_setting)
prl_moved_headers(algorithms algorithms/networks autograd_network backpropagation differentiable_network flat_network
  initialisation network_setting orthogonal policy_derivative policy_rows)
prl_moved_headers(algorithms algorithms/optimisers adam decaying_average gradient_step optimiser rmsprop shared_step)
prl_moved_headers(algorithms algorithms/ppo minibatch_plan ppo ppo_loss ppo_presets ppo_row ppo_setting)
prl_moved_headers(algorithms algorithms/reinforce reinforce reinforce_presets reinforce_setting)
prl_moved_headers(algorithms algorithms/returns discounted_returns generalised_advantage vtrace)
prl_moved_headers(algorithms algorithms/tensor torch_library)
prl_moved_headers(benchmarks benchmarks/micro/support collected_round flat_learner harness isolated_rounds
  made_up_trajectory mpi_harness preset_network required_work torch_policy)
prl_moved_headers(experiments experiments/programs pendulum_dynamic_program pendulum_rollouts)
prl_moved_headers(parallel/agree parallel/agree/all_reduce compressed_gradients direct_collective gradient_board
  gradient_collective halving_doubling_collective mpi_gradient_board mpi_library_collective piece_exchange
  power_sgd_gradients ring_collective shared_gradients transport_gradients)
prl_moved_headers(parallel/agree parallel/agree/server gradient_server merging_server mpi_cell_server
  mpi_gradient_server mpi_parameter_server mpi_server_member mpi_server_messages server_average shared_average)
prl_moved_headers(parallel/collect parallel/collect/mpi mpi_collector mpi_messages mpi_step_link mpi_weights)
prl_moved_headers(parallel/schedule parallel/schedule/mpi mpi_actor_link mpi_actor_places mpi_actors mpi_segment_desk
  mpi_segments)
prl_moved_headers(parallel/transport parallel/transport/mpi mpi_c mpi_error mpi_leaks mpi_session mpi_shared_region
  mpi_spawner mpi_transport mpi_waiting)
prl_moved_headers(runner runner/cli add_option commands help_format option_values progress rule_options train_options)
prl_moved_headers(runner runner/config cell_matrix config_file run_configuration toml_file validation_parts)
prl_moved_headers(runner runner/io atomic_file checkpoint checkpoint_file machine measured_progress policy_file
  run_record)
prl_moved_headers(runner runner/launch cell_assembly cell_parts interrupt mpi_launch mpi_learner_cells mpirun_process
  parameter_agreement_of parameter_cells processor_level rank_errors split_cells starting_parameters)
prl_moved_headers(runner runner/trainers central_rounds free_learner_plan free_learner_rounds free_rounds gathered_state
  gpu_collector joined_rounds mpi_learner_rounds parameter_rounds policy_comparison resident_rounds round_runner
  segment_counts split_rounds training_run)
