file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
# Its policies are also linked into libprl_acting.so (envs/CMakeLists.txt).
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
add_compile_options(-fno-semantic-interposition)
add_library(prl_core STATIC ${sources})
target_link_libraries(prl_core PUBLIC prl_settings PRIVATE ${CMAKE_DL_LIBS})
prl_compile_together(prl_core rollouts/rollout_recorder.cpp)
prl_hot_sources(prl_core policies/action_rows.cpp policies/agents_policy.cpp learner.cpp policies/image_encoder.cpp policies/lstm.cpp numerics/matrix_product.cpp
  policies/mlp_policy.cpp policies/output_head.cpp
  policies/policy_kernel.cpp policies/squashed_policy.cpp policies/state_dependent_noise.cpp stepping/step_cost.cpp
  policies/table_policy.cpp numerics/sparse_product.cpp numerics/transpose.cpp)
