file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(prl_core STATIC ${sources})
target_link_libraries(prl_core PUBLIC prl_settings PRIVATE ${CMAKE_DL_LIBS})
