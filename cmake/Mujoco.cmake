# Finds MuJoCo's headers and library, and Gymnasium's model files, in the build's Python environment. Sets prl_mujoco_root
# if all are there. Nothing is linked: envs/mujoco/library.cpp loads the library when it is first needed.
include_guard(GLOBAL)

function(prl_find_python_package output name)
  execute_process(
    COMMAND ${Python3_EXECUTABLE} -c "import importlib.util as u; print(u.find_spec('${name}').submodule_search_locations[0])"
    OUTPUT_VARIABLE folder OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  set(${output} "${folder}" PARENT_SCOPE)
endfunction()

prl_find_python_package(prl_mujoco_root mujoco)
prl_find_python_package(prl_gymnasium_root gymnasium)
file(GLOB prl_mujoco_library "${prl_mujoco_root}/libmujoco.so.*")
string(REGEX REPLACE ".*\\.so\\." "" prl_mujoco_version "${prl_mujoco_library}")
if(NOT prl_gymnasium_root OR NOT prl_mujoco_version VERSION_GREATER_EQUAL 4.2)
  message(STATUS "${Python3_EXECUTABLE} lacks mujoco 4.2 or gymnasium: building without the native MuJoCo tasks")
  set(prl_mujoco_root "")
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/requirements.txt)
