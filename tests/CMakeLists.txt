# End-to-end tests: they run the lockmark program as a user does.
lockmark_test_library(lm_test_support
  SOURCES support/test_agents.cpp support/test_program.cpp support/test_servers.cpp
  USES lm_local_testing lm_config)
starts_lockmark(lm_test_support)

# end_to_end_test(NAME SOURCES... [USES libs...] LABELS labels... [LONG])
function(end_to_end_test name)
  lockmark_test(${name} ${ARGN} USES lm_test_support)
  starts_lockmark(${name})
  target_compile_definitions(${name} PRIVATE LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
endfunction()

file(GLOB areas CONFIGURE_DEPENDS */CMakeLists.txt)
foreach(area IN LISTS areas)
  cmake_path(GET area PARENT_PATH folder)
  add_subdirectory(${folder})
endforeach()
