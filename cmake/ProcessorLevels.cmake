# A portable build of x86-64 has prl once more for each level of the CPU that has vector instructions of its own:
# lib/LEVEL/prl, which prl starts where the CPU has that level (runner/process/processor_level.hpp).
#
# Only the hot sources are compiled again. Their objects stand before the libraries in the link, so the linker takes no
# object of the same file from a library, and of an inline function it keeps their copy.
include_guard(GLOBAL)

set(PRL_LEVEL "" CACHE STRING "Level of x86-64 to compile for, e.g. x86-64-v3; empty: as PRL_NATIVE says")
if(PRL_LEVEL)
  target_compile_options(prl_settings INTERFACE -march=${PRL_LEVEL})
endif()
set(prl_levels "")
if(NOT PRL_NATIVE AND NOT PRL_LEVEL AND NOT PRL_SANITIZE AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  set(prl_levels x86-64-v3 x86-64-v4)
endif()
file(WRITE ${CMAKE_BINARY_DIR}/hot_sources.txt "")

# prl_hot_sources(LIBRARY PATTERN...): the library's files that gain from vector instructions. A file that fuses a
# multiply-add or includes core/numerics/lanes.hpp must be among them, as tests/cli/modes/test_processor_levels.py checks.
function(prl_hot_sources library)
  file(GLOB files ${ARGN})
  set_source_files_properties(${files} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  list(JOIN files "\n" lines)
  file(APPEND ${CMAKE_BINARY_DIR}/hot_sources.txt "${lines}\n")
  get_target_property(libraries ${library} LINK_LIBRARIES)
  get_target_property(headers ${library} PRECOMPILE_HEADERS)
  foreach(level IN LISTS prl_levels)
    add_library(${library}_${level} OBJECT ${files})
    target_link_libraries(${library}_${level} PRIVATE ${libraries})
    target_compile_options(${library}_${level} PRIVATE -march=${level})
    if(headers)
      target_precompile_headers(${library}_${level} PRIVATE ${headers})
    endif()
    set_property(GLOBAL APPEND PROPERTY prl_objects_${level} ${library}_${level})
  endforeach()
endfunction()

# prl_add_levels(): the programs, once every library has named its hot sources.
function(prl_add_levels)
  foreach(level IN LISTS prl_levels)
    get_property(objects GLOBAL PROPERTY prl_objects_${level})
    add_executable(prl_${level} main.cpp)
    target_link_libraries(prl_${level} PRIVATE ${objects} prl_runner)
    set_target_properties(prl_${level} PROPERTIES
      OUTPUT_NAME prl RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/${level})
    prl_keep_runpath(prl_${level})
    add_dependencies(prl prl_${level})
    install(TARGETS prl_${level} DESTINATION lib/${level})
  endforeach()
endfunction()
