# Learning rules: no MPI, no threads, no LibTorch.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
list(FILTER sources EXCLUDE REGEX "^(tabular|tensor)/|autograd_network")
add_library(prl_algorithms STATIC ${sources} tensor/gpu_learner_factory.cpp tensor/torch_library.cpp)
target_link_libraries(prl_algorithms PUBLIC prl_core prl_tabular)
target_precompile_headers(prl_algorithms PRIVATE ${prl_standard_headers})
file(GLOB own_names */*_descriptor.cpp)
prl_compile_together(prl_algorithms ${own_names} presets/presets.cpp)

file(GLOB preset_files CONFIGURE_DEPENDS presets/*.toml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${preset_files})
set(preset_texts "")
foreach(file IN LISTS preset_files)
  cmake_path(GET file STEM algorithm)
  file(READ ${file} text)
  string(APPEND preset_texts "{\"${algorithm}\", R\"toml(${text})toml\"},\n")
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/presets_text.hpp @ONLY CONTENT
  "#pragma once\ninline constexpr struct { const char* name; const char* text; } kPresetTexts[] = {\n@preset_texts@};\n")
target_link_libraries(prl_algorithms PRIVATE tomlplusplus::tomlplusplus)
set_source_files_properties(presets/presets.cpp PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_BINARY_DIR}/generated)

# An algorithm's folder has a descriptor, and its learner is in the file that is named like the folder.
list(TRANSFORM own_names REPLACE ".*/([^/]+)/[^/]+$" "\\1/\\1.cpp" OUTPUT_VARIABLE learners)
prl_hot_sources(prl_algorithms */*_loss.cpp ${learners} trpo/trust_region.cpp networks/backpropagation.cpp networks/dense_passes.cpp
  networks/flat_network.cpp networks/hidden_layers.cpp networks/image_network.cpp networks/initialisation.cpp networks/lstm_passes.cpp networks/mlp.cpp networks/policy_*.cpp normalisation/*.cpp
  optimisers/*.cpp ppo/lag_correction.cpp returns/vtrace.cpp)

# Tabular rules: no LibTorch, no threads.
add_library(prl_tabular STATIC
  tabular/epsilon_schedule.cpp
  tabular/number_list.cpp
  tabular/step_size.cpp)
target_link_libraries(prl_tabular PUBLIC prl_core)

if(NOT TARGET prl_torch)
  return()
endif()

# What includes LibTorch's C++ frontend: the network by autograd, and the learner on a GPU.
# It is loaded when first needed (core/process/torch_symbol.hpp), so prl can be built without it. It has its own copy of
# what it needs from prl_core and prl_algorithms.
add_library(prl_torch_library SHARED
  ../core/process/parallel_pieces.cpp
  networks/autograd_network.cpp
  ppo/minibatch_plan.cpp
  replay/frame_store.cpp
  replay/replay_buffer.cpp
  tensor/autograd_mlp.cpp
  tensor/cuda_graph.cpp
  tensor/cuda_libraries.cpp
  tensor/gpu_learner.cpp
  tensor/gpu_queue.cpp
  tensor/gpu_replay_learner.cpp
  tensor/gpu_rollout_learner.cpp
  tensor/network_device.cpp
  tensor/replayed_work.cpp
  tensor/stacked_mlps.cpp
  tensor/staged_rollouts.cpp
  tensor/tensor_actor_critic.cpp
  tensor/tensor_device.cpp
  tensor/tensor_dqn.cpp
  tensor/tensor_image_kernel.cpp
  tensor/tensor_mlp.cpp
  tensor/tensor_network.cpp
  tensor/tensor_normalisation.cpp
  tensor/tensor_optimiser.cpp
  tensor/tensor_policy.cpp
  tensor/tensor_ppo.cpp
  tensor/tensor_returns.cpp
  tensor/tensor_sac.cpp
  tensor/torch_entry.cpp)
target_precompile_headers(prl_torch_library PRIVATE <torch/torch.h>)
# Each file would instantiate LibTorch's templates again, which takes longer than its own code.
prl_compile_together(prl_torch_library)
target_link_libraries(prl_torch_library PRIVATE prl_settings prl_torch ${CMAKE_DL_LIBS})
set_target_properties(prl_torch_library PROPERTIES
  OUTPUT_NAME prl_torch
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib
  DEFINE_SYMBOL "" # or the precompiled header would not fit others
  BUILD_WITH_INSTALL_RPATH ON
  INSTALL_RPATH ${prl_torch_root}/lib)
if(SKBUILD)
  # From prl/_native/lib to the torch that is installed beside the package.
  set_target_properties(prl_torch_library PROPERTIES INSTALL_RPATH $ORIGIN/../../../torch/lib)
endif()
if(NOT PRL_SANITIZE)
  target_link_options(prl_torch_library PRIVATE LINKER:--no-undefined)
endif()
install(TARGETS prl_torch_library LIBRARY DESTINATION lib)
