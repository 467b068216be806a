# End-to-end tests: they run the lockmark program as a user does.
lockmark_library(lm_test_support
  SOURCES ${PROJECT_SOURCE_DIR}/program/test_program.cpp
    ${PROJECT_SOURCE_DIR}/program/test_servers.cpp
    ${PROJECT_SOURCE_DIR}/deploy/local/test_support.cpp
  USES lm_local lm_config GTest::gmock)
target_compile_options(lm_test_support PRIVATE -O0)
starts_lockmark(lm_test_support)

# end_to_end_test(NAME SOURCES... [USES libs...] [LONG])
function(end_to_end_test name)
  lockmark_test(${name} ${ARGN} LABELS server)
  target_link_libraries(${name} PRIVATE lm_test_support)
endfunction()

file(GLOB areas CONFIGURE_DEPENDS */CMakeLists.txt)
foreach(area IN LISTS areas)
  cmake_path(GET area PARENT_PATH folder)
  add_subdirectory(${folder})
endforeach()
