# Forwarding headers for the include paths of earlier releases, generated into the build folder.
include_guard(GLOBAL)

set(prl_released_headers ${CMAKE_BINARY_DIR}/released)
target_include_directories(prl_settings INTERFACE $<BUILD_INTERFACE:${prl_released_headers}>)

# prl_forward_header(OLD NEW...): the old header includes those that hold its declarations.
function(prl_forward_header old)
  list(JOIN ARGN ".hpp\"\n#include \"" new)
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
prl_moved_headers(core core/numerics aligned_buffer float_math half_lanes lanes host_device larger loop_hints
  matrix_product partial_sums random random_blocks relaxed_floats transpose)
prl_moved_headers(core core/policies action_distribution action_rows action_values agents_policy exploration
  image_kernel mlp_policy multi_categorical network_layout observation_normaliser output_head policy_evaluation
  policy_kernel squashed_policy state_dependent_noise)
prl_moved_headers(core core/rollouts agent_slot early_cut episode_actor episode_end episode_recorder episode_returns
  image_shape resident_rollouts rollout_actor rollout_recorder segment successor_steps time_major_segment
  vtrace_coefficients)
prl_moved_headers(core core/stepping environment_cost first_states state_groups step_cost time_limit vector_env)
prl_moved_headers(core core/process error_text installed_file torch_symbol trace warning)
prl_moved_headers(device device/platform cuda_device half_pair host_block host_place host_warp thread_index
  transfer_run)
prl_moved_headers(device device/stepping environment_arrays environment_types episode_sums episode_tally random_policy
  random_step_run random_steps)
prl_moved_headers(device device/networks dense_gradient dense_tile forward_types narrow_forward narrow_head warp_tile
  wide_forward wide_weights)
prl_moved_headers(device device/rollouts policy_rollout policy_rollout_run rollout_memory rollout_network rollout_replay
  stepwise_rollout)
prl_moved_headers(device device/learning adam_step advantage_moments ppo_gradient ppo_training ppo_training_run
  q_learning q_learning_run returns row_shuffle)
prl_moved_headers(experiments experiments/programs pendulum_dynamic_program pendulum_rollouts)
prl_moved_headers(parallel/agree parallel/agree/all_reduce compressed_gradients direct_collective gradient_board
  gradient_collective halving_doubling_collective mpi_gradient_board mpi_library_collective piece_exchange
  power_sgd_gradients ring_collective shared_gradients transport_gradients)
prl_moved_headers(parallel/agree parallel/agree/server gradient_server merging_server mpi_cell_server
  mpi_gradient_server mpi_parameter_server mpi_server_member mpi_server_messages server_average shared_average)
prl_moved_headers(parallel/collect parallel/collect/mpi mpi_collector mpi_messages mpi_step_link mpi_weights)
prl_moved_headers(parallel/schedule parallel/schedule/mpi mpi_actor_link mpi_actor_places mpi_actors mpi_segment_desk
  mpi_segments)
prl_moved_headers(parallel/transport core/process interval_clock)
prl_moved_headers(parallel/transport parallel/transport/mpi mpi_c mpi_error mpi_leaks mpi_session mpi_shared_region
  mpi_spawner mpi_transport mpi_waiting)
prl_moved_headers(runner runner/cli add_option commands help_format option_values progress rule_options train_options)
prl_moved_headers(runner runner/config cell_matrix config_file run_configuration toml_file validation_parts)
prl_moved_headers(runner runner/io atomic_file checkpoint checkpoint_file machine measured_progress policy_file
  run_record)
prl_moved_headers(runner runner/launch cell_assembly cell_parts mpi_launch mpi_learner_cells mpirun_process
  parameter_cells split_cells)
prl_moved_headers(runner runner/loop round_runner training_run)
prl_moved_headers(runner runner/process interrupt processor_level rank_errors)
prl_moved_headers(runner runner/trainers central_rounds free_learner_plan free_learner_rounds free_rounds gathered_state
  gpu_collector joined_rounds mpi_learner_rounds parameter_agreement_of parameter_rounds policy_comparison
  resident_rounds segment_counts split_rounds starting_parameters)
prl_moved_headers(runner/cli runner program)
prl_moved_headers(runner/cli runner/config sb3_keywords spelling)
prl_moved_headers(runner/config runner/cli environment_options memory_demand)
prl_moved_headers(runner/config runner/io trained_space)
prl_forward_header(runner/io/curve_limit runner/loop/curve_limit runner/tabular/tabular_run)
prl_moved_headers(runner/io runner/loop diagnostics_log)
prl_moved_headers(runner/launch runner/process interrupt processor_level rank_errors)
prl_moved_headers(runner/launch runner/trainers parameter_agreement_of starting_parameters)
prl_moved_headers(runner/tabular runner/cli tabular_command tabular_options)
prl_moved_headers(runner/trainers runner/loop round_runner run_evaluation run_statistics training_run)
