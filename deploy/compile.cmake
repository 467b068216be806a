# Decides how each source file is compiled: its optimization level and its precompiled headers.

# A Release build uses -O2 on the measured path. Sources that match one of these patterns do not run
# once per attempt, and use -O0, which compiles about three times faster.
set(lm_unoptimized
  "^program/" "^deploy/"
  "^harness/(audit|claims|doctor|housekeeping|metrics|report|result|templates)/"
  "^harness/faults/[^/]+$" "^harness/faults/proxy/(command|process|serve)\\.cpp"
  "^harness/agents/(agent|coordinator|invitation|merge_parts)\\.cpp"
  "^harness/capacity/(answer|curve|plan|report|study)"
  "^harness/gate/(exports|history|metrics|outcome|threshold|trend)"
  "^drivers/framing/" "^drivers/connection_" "/connection_string\\.cpp")
# These folders use -O1 for their other sources.
set(lm_lightly_optimized workloads harness/capacity harness/config harness/gate)
# A Debug build uses -O1 for the folders that compute a lot.
set(lm_optimized_in_debug harness/time harness/stats harness/check harness/pace harness/async
  harness/run harness/load harness/measure harness/participants harness/result
  harness/gate harness/capacity drivers/memory)

# Asio 1.22 chooses between aligned_alloc and operator new by whether a standard header happens to
# come before it, so two files of one program would disagree on who frees a coroutine's frame. The
# recycling allocator keeps two frames by default, and an attempt ends five or six.
target_compile_definitions(lm_flags INTERFACE
  ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED ASIO_DISABLE_STD_ALIGNED_ALLOC
  ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=16)
# g++ 12 reports a mismatch when it inlines only one of Asio's operator new and operator delete.
target_compile_options(lm_flags INTERFACE -Wno-mismatched-new-delete)
# A precompiled header is valid only for targets that have the same definitions.
target_link_libraries(lm_flags INTERFACE fmt::fmt)

# g++ spends a tenth of its time collecting garbage, unless it may use more memory.
cmake_host_system_information(RESULT lm_memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT lm_cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR lm_mib_per_core "${lm_memory_mib} / ${lm_cores}")
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND lm_mib_per_core GREATER 3000)
  target_compile_options(lm_flags INTERFACE --param=ggc-min-heapsize=1500000)
endif()

set(lm_common_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <deque> <filesystem> <fstream>
  <functional> <map> <memory> <optional> <random> <set> <span> <sstream> <string> <thread> <vector>
  <fmt/format.h> <fmt/ranges.h>)
set(lm_optimized_headers ${lm_common_headers}
  <asio/awaitable.hpp> <asio/basic_stream_socket.hpp> <asio/basic_waitable_timer.hpp>
  <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/posix/basic_stream_descriptor.hpp> <asio/post.hpp>
  <asio/use_awaitable.hpp>)
set(lm_unoptimized_headers ${lm_common_headers} <nlohmann/json.hpp>)
set(lm_test_headers ${lm_unoptimized_headers} <gmock/gmock.h> <gtest/gtest.h>)

# share_headers(TARGET KIND LEVEL [LIBRARY...]): in a unity build, gives the target the headers in
# lm_KIND_headers, precompiled at this optimization level.
function(share_headers name kind level)
  if(LOCKMARK_UNITY LESS 2)
    return()
  endif()
  set(owner lm_${kind}_pch)
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cpp CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/empty.cpp)
    target_link_libraries(${owner} PRIVATE lm_flags ${ARGN})
    target_compile_options(${owner} PRIVATE ${level})
    target_precompile_headers(${owner} PRIVATE ${lm_${kind}_headers})
  endif()
  target_precompile_headers(${name} REUSE_FROM ${owner})
endfunction()

function(compile_unoptimized name)
  target_compile_options(${name} PRIVATE -O0)
  share_headers(${name} unoptimized -O0)
endfunction()

# Moves the sources that match lm_unoptimized from the list `all` to the list `matching`.
function(take_unoptimized all matching)
  list(JOIN lm_unoptimized "|" pattern)
  set(taken "")
  set(others "")
  foreach(source IN LISTS ${all})
    cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    if(IS_ABSOLUTE ${source})  # generated
      set(path "${folder}/generated")
    endif()
    if(path MATCHES "${pattern}")
      list(APPEND taken ${source})
    else()
      list(APPEND others ${source})
    endif()
  endforeach()
  set(${all} ${others} PARENT_SCOPE)
  set(${matching} ${taken} PARENT_SCOPE)
endfunction()

# lockmark_library(NAME [SOURCES...] [USES libs...]): one folder's code.
function(lockmark_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;USES")
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR}
    OUTPUT_VARIABLE folder)
  add_library(${name} STATIC)
  target_link_libraries(${name} PUBLIC lm_flags ${arg_USES})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    target_sources(${name} PRIVATE ${arg_SOURCES})
    if(folder IN_LIST lm_optimized_in_debug)
      target_compile_options(${name} PRIVATE $<$<CONFIG:Debug>:-O1>)
    endif()
    return()
  endif()

  take_unoptimized(arg_SOURCES unoptimized)
  if(NOT arg_SOURCES)
    target_sources(${name} PRIVATE ${unoptimized})
    compile_unoptimized(${name})
    return()
  endif()
  target_sources(${name} PRIVATE ${arg_SOURCES})
  if(folder IN_LIST lm_lightly_optimized)
    target_compile_options(${name} PRIVATE -O1)
    set_property(GLOBAL APPEND PROPERTY lm_objects_o1 $<TARGET_OBJECTS:${name}>)
  else()
    set_property(GLOBAL APPEND PROPERTY lm_objects_o2 $<TARGET_OBJECTS:${name}>)
  endif()
  # Asio's headers refer to symbols of lm_async, so only its users may get them.
  if(";${name};${arg_USES};" MATCHES ";lm_(async|load|run|participants);")
    share_headers(${name} optimized -O2)
  endif()
  if(unoptimized)
    add_library(${name}_setup OBJECT ${unoptimized})
    target_link_libraries(${name}_setup PRIVATE lm_flags ${arg_USES})
    target_include_directories(${name}_setup PRIVATE $<TARGET_PROPERTY:${name},INCLUDE_DIRECTORIES>)
    compile_unoptimized(${name}_setup)
    target_sources(${name} PRIVATE $<TARGET_OBJECTS:${name}_setup>)
  endif()
endfunction()

# lockmark_program(NAME [EXCLUDE_FROM_ALL]): an executable with the whole program. The linker keeps
# the first copy of each inline function and template instance, so optimized objects come first.
function(lockmark_program name)
  get_property(o2 GLOBAL PROPERTY lm_objects_o2)
  get_property(o1 GLOBAL PROPERTY lm_objects_o1)
  add_executable(${name} ${ARGN} ${o2} ${o1} ${PROJECT_SOURCE_DIR}/program/main.cpp)
  target_link_libraries(${name} PRIVATE lm_cli)
endfunction()
