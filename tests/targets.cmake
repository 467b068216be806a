# Functions that declare tests and benchmarks. They do nothing if LOCKMARK_BUILD_TESTS is off.

# One file for each test and fuzzer lists the folders of its sources, for `./check --share`.
set(lm_folders ${PROJECT_BINARY_DIR}/folders)
file(REMOVE_RECURSE ${lm_folders})

if(NOT LOCKMARK_BUILD_TESTS)
  foreach(name IN ITEMS lockmark_test lockmark_test_library starts_lockmark lockmark_benchmark)
    function(${name})
    endfunction()
  endforeach()
  return()
endif()

find_package(GTest REQUIRED)
find_package(benchmark REQUIRED)
enable_testing()
add_custom_target(benchmarks)

# The labels that ./check selects by; CONTRIBUTING.md describes them.
string(JOIN "|" lm_tier_labels unit smoke server threaded extended exhaustive simulation interop
  schema contention launchers versions)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tests/typical_seconds.txt)
file(STRINGS tests/typical_seconds.txt lm_typical_seconds REGEX "^[a-z]")

function(compile_as_test name)
  target_compile_options(${name} PRIVATE -O0)
  share_headers(${name} test -O0 GTest::gmock)
endfunction()

# register_test(NAME COMMAND words... SOURCES files... LABELS labels... [RESOURCE_LOCK name])
function(register_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "RESOURCE_LOCK" "COMMAND;SOURCES;LABELS")
  if(NOT ";${arg_LABELS};" MATCHES ";(${lm_tier_labels});")
    message(FATAL_ERROR "./check would never run ${name}. Add a label: ${lm_tier_labels}")
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  # A label such as /drivers/redis/ lets `./check --area` select tests by folder.
  foreach(source IN LISTS arg_SOURCES)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    cmake_path(GET source PARENT_PATH folder)
    list(APPEND arg_LABELS /${folder}/)
    file(APPEND ${lm_folders}/${name} " ${folder}")
  endforeach()
  # The timeout only ends hangs: it is several times the longest test on a busy machine.
  set_tests_properties(${name} PROPERTIES
    LABELS "${arg_LABELS}" RESOURCE_LOCK "${arg_RESOURCE_LOCK}" TIMEOUT 900)
  if(";${arg_LABELS};" MATCHES ";(interop|extended|simulation|contention);")
    # The longest of these take over ten minutes beside other tests.
    set_tests_properties(${name} PROPERTIES TIMEOUT 2400)
  endif()
  if(";${lm_typical_seconds}" MATCHES ";${name} ([0-9]+)")
    set_tests_properties(${name} PROPERTIES COST ${CMAKE_MATCH_1})
  endif()
endfunction()

# Sets `result` if these sources can share a program with other tests.
function(can_share_program result)
  set(${result} TRUE PARENT_SCOPE)
  foreach(source IN LISTS ARGN)
    file(STRINGS ${source} global_definitions REGEX "^int main\\(|operator new\\(")
    # A test file from another folder may be compiled for several libraries.
    if(global_definitions OR source MATCHES "^\\.\\./.*_test\\.cpp$")
      set(${result} FALSE PARENT_SCOPE)
    endif()
  endforeach()
endfunction()

# merge_test(NAME SOURCES files... USES libraries...): adds the sources to one of the three
# programs that have most unit tests, and sets `command` to the command that runs only their cases.
# Like the libraries in deploy/batches.cmake, the tests then instantiate each template less often.
function(merge_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;USES")
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR}
    OUTPUT_VARIABLE folder)
  string(REGEX MATCH "^(harness|drivers)" group ${folder})
  if(NOT group)
    set(group other)
  endif()
  set(program ${group}_unit_tests)
  if(NOT TARGET ${program})
    add_executable(${program} ${PROJECT_SOURCE_DIR}/tests/support/merged_main.cpp)
    target_link_libraries(${program} PRIVATE lm_flags GTest::gmock)
    compile_as_test(${program})
    set_target_properties(${program} PROPERTIES JOB_POOL_COMPILE lm_large_batches)
  endif()
  target_link_libraries(${program} PRIVATE ${arg_USES})
  target_sources(${program} PRIVATE ${arg_SOURCES})
  add_custom_target(${name})
  add_dependencies(${name} ${program})
  list(TRANSFORM arg_SOURCES PREPEND ${folder}/)
  set(command ${program} --gtest_output=xml:${PROJECT_BINARY_DIR}/results/${name}.xml
    ${arg_SOURCES} PARENT_SCOPE)
endfunction()

# lockmark_test(NAME SOURCES files... LABELS labels... [USES libraries...] [DEFINES macros...]
#               [RUNS programs...] [RESOURCE_LOCK name] [SHARDS count])
# Declares a test program. RUNS names programs that must be built first.
# SHARDS divides its cases among several tests, such as NAME_1_test, each with its own time limit.
function(lockmark_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg
    "" "RESOURCE_LOCK;SHARDS" "SOURCES;USES;LABELS;DEFINES;RUNS")
  set(properties SOURCES ${arg_SOURCES} LABELS ${arg_LABELS} RESOURCE_LOCK ${arg_RESOURCE_LOCK})
  if(lm_merges AND unit IN_LIST arg_LABELS AND NOT (arg_DEFINES OR arg_RUNS OR arg_SHARDS))
    can_share_program(can_share ${arg_SOURCES})
    if(can_share)
      merge_test(${name} SOURCES ${arg_SOURCES} USES ${arg_USES})
      register_test(${name} COMMAND ${command} ${properties})
      return()
    endif()
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE lm_flags ${arg_USES} GTest::gmock_main)
  target_compile_definitions(${name} PRIVATE ${arg_DEFINES})
  if(arg_RUNS)
    add_dependencies(${name} ${arg_RUNS})
  endif()
  if("simulation" IN_LIST arg_LABELS)
    target_compile_options(${name} PRIVATE -O2)
  else()
    compile_as_test(${name})
  endif()
  if(NOT arg_SHARDS)
    register_test(${name} COMMAND ${name} ${properties})
    return()
  endif()
  foreach(number RANGE 1 ${arg_SHARDS})
    string(REGEX REPLACE "_test$" "_${number}_test" shard ${name})
    add_custom_target(${shard})
    add_dependencies(${shard} ${name})
    register_test(${shard} ${properties}
      COMMAND ${name} --gtest_output=xml:${PROJECT_BINARY_DIR}/results/${shard}.xml)
    math(EXPR index "${number} - 1")
    set_tests_properties(${shard} PROPERTIES
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${arg_SHARDS};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()

# lockmark_test_library(NAME SOURCES files... [USES libraries...])
# Declares helpers that several test programs share.
function(lockmark_test_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;USES")
  add_library(${name} STATIC ${arg_SOURCES})
  target_link_libraries(${name} PUBLIC lm_flags ${arg_USES} GTest::gmock)
  compile_as_test(${name})
endfunction()

# starts_lockmark(TARGET): defines LOCKMARK_BINARY as the path of this build's lockmark.
function(starts_lockmark target)
  target_compile_definitions(${target} PRIVATE LOCKMARK_BINARY="$<TARGET_FILE:lockmark>")
  add_dependencies(${target} lockmark)
endfunction()

# lockmark_benchmark(NAME SOURCES files... [USES libraries...])
# Declares a Google Benchmark program. `./check --all` builds it but does not run it.
function(lockmark_benchmark name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;USES")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE lm_flags ${arg_USES} benchmark::benchmark_main)
  add_dependencies(benchmarks ${name})
endfunction()
