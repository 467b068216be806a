# Functions that declare tests and benchmarks. They do nothing if LOCKMARK_BUILD_TESTS is off.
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
set(lm_tier_labels
  "unit|smoke|server|threaded|extended|simulation|interop|schema|contention|launchers|versions")

function(compile_as_test name)
  target_compile_options(${name} PRIVATE -O0)
  share_headers(${name} test -O0 GTest::gmock)
endfunction()

# lockmark_test(NAME SOURCES files... LABELS labels... [USES libraries...] [DEFINES macros...]
#               [RUNS programs...] [RESOURCE_LOCK name] [LONG])
# Declares a test program. RUNS names programs that must be built first. LONG schedules it early.
function(lockmark_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "LONG" "RESOURCE_LOCK" "SOURCES;USES;LABELS;DEFINES;RUNS")
  if(NOT ";${arg_LABELS};" MATCHES ";(${lm_tier_labels});")
    message(FATAL_ERROR "./check would never run ${name}. Add a label: ${lm_tier_labels}")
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
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  # A label such as /drivers/redis/ lets `./check --area` select tests by folder.
  foreach(source IN LISTS arg_SOURCES)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    cmake_path(GET source PARENT_PATH folder)
    list(APPEND arg_LABELS /${folder}/)
  endforeach()
  # The timeout only ends hangs: it is several times the longest test on a busy machine.
  set_tests_properties(${name} PROPERTIES
    LABELS "${arg_LABELS}" RESOURCE_LOCK "${arg_RESOURCE_LOCK}" TIMEOUT 900)
  if("interop" IN_LIST arg_LABELS)
    # These compile projects and start JVMs, and slow each other down.
    set_tests_properties(${name} PROPERTIES TIMEOUT 2400)
  endif()
  if(arg_LONG)
    set_tests_properties(${name} PROPERTIES COST 1000)
  endif()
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
