add_library(prl_core STATIC
  action_rows.cpp
  episode_recorder.cpp
  installed_file.cpp
  learner.cpp
  matrix_product.cpp
  mlp_policy.cpp
  network_layout.cpp
  output_head.cpp
  policy_kernel.cpp
  rollout_recorder.cpp
  step_cost.cpp
  transpose.cpp)
target_link_libraries(prl_core PUBLIC prl_settings)
