file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(prl_core STATIC ${sources})
target_link_libraries(prl_core PUBLIC prl_settings PRIVATE ${CMAKE_DL_LIBS})
prl_compile_together(prl_core rollout_recorder.cpp)
prl_hot_sources(prl_core action_rows.cpp agents_policy.cpp learner.cpp matrix_product.cpp mlp_policy.cpp output_head.cpp
  policy_kernel.cpp squashed_policy.cpp state_dependent_noise.cpp step_cost.cpp transpose.cpp)
