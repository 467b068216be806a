# End-to-end tests: they run the lockmark program as a user does.
lockmark_test_library(lm_test_support
  SOURCES support/test_agents.cpp support/test_program.cpp support/test_servers.cpp
  USES lm_local_testing lm_config)
starts_lockmark(lm_test_support)
target_compile_definitions(lm_test_support
  PRIVATE HOST_NOISE_SCRIPT="${CMAKE_CURRENT_SOURCE_DIR}/support/host_noise.py")

# end_to_end_test(NAME SOURCES... [USES libs...] LABELS labels...)
function(end_to_end_test name)
  lockmark_test(${name} ${ARGN} USES lm_test_support RUNS lockmark
    DEFINES LOCKMARK_BINARY="$<TARGET_FILE:lockmark>" LOCKMARK_SOURCE="${PROJECT_SOURCE_DIR}")
endfunction()

add_executable(python_test support/python_test.cpp)
target_link_libraries(python_test PRIVATE lm_test_support)
compile_as_test(python_test)

# script_test(NAME SCRIPT [arguments...] LABELS labels...): runs a Python script.
function(script_test name script)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "LABELS")
  cmake_path(ABSOLUTE_PATH script NORMALIZE)
  add_custom_target(${name})
  add_dependencies(${name} python_test lockmark)
  register_test(${name} SOURCES ${script} CMakeLists.txt LABELS ${arg_LABELS}
    COMMAND python_test --gtest_output=xml:${PROJECT_BINARY_DIR}/results/${name}.xml
      ${script} ${arg_UNPARSED_ARGUMENTS})
endfunction()

# python_test(NAME SCRIPT [classes...] LABELS labels...): the same for a unittest script
# whose first argument is the path of lockmark.
function(python_test name script)
  script_test(${name} ${script} $<TARGET_FILE:lockmark> ${ARGN})
endfunction()

# tiered_python_test(NAME.py [EXTENDED label]): the script's class Quick is the test NAME, with the
# label `server`. Its class Extended, if it has one, is extended_NAME, by default with `extended`.
function(tiered_python_test script)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "EXTENDED" "")
  cmake_path(GET script STEM name)
  python_test(${name} ${script} Quick LABELS server)
  file(STRINGS ${script} has_extended REGEX "^class Extended")
  if(arg_EXTENDED)
    python_test(extended_${name} ${script} Extended LABELS ${arg_EXTENDED})
  elseif(has_extended)
    python_test(extended_${name} ${script} Extended LABELS extended)
  endif()
endfunction()

python_test(host_noise_test support/host_noise_test.py LABELS server)

file(GLOB areas CONFIGURE_DEPENDS */CMakeLists.txt)
foreach(area IN LISTS areas)
  cmake_path(GET area PARENT_PATH folder)
  add_subdirectory(${folder})
endforeach()
