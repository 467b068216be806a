# Decides how each source file is compiled: its optimization level, its unity batch and its
# precompiled headers.

# A Release build uses -O2 on the measured path. Sources that do not run once per attempt use -O0.
# Most of their compile time goes into the same templates of JSON, Asio and the standard library, so
# a unity build compiles them in three batches that span libraries. Each list has the patterns of
# one batch.
set(lm_batches program reports setup)
set(lm_program_sources "^program/")
set(lm_reports_sources
  "^harness/(claims|metrics|report|result|templates|verdict|audit/report)/"
  "^harness/capacity/(answer|curve|plan|report|study)"
  "^harness/gate/(block_log|candidate|exports|history|identity|latencies|metrics)"
  "^harness/gate/(outcome|threshold|trend)")
set(lm_setup_sources
  "^deploy/" "^harness/(audit|doctor|housekeeping)/"
  "^harness/faults/([^/]+$|proxy/(command|process|serve)\\.cpp)"
  "^harness/agents/(agent|agent_inputs|coordinator|invitation|merge_parts)\\.cpp"
  "^harness/agents/(file_store|run_inputs)\\.cpp"
  "^drivers/exec/(adapter_dependencies|adapter_files|code_digest|dependency_list)\\.cpp"
  "^drivers/exec/(fingerprint|library_files|sha256|source_references)\\.cpp"
  "^drivers/[a-z]+/(framing|local)/" "^drivers/(framers|local_servers)\\.cpp"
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
# Compute the same results on arm64 as on x86-64. Otherwise char would be unsigned, and fused
# multiply-add would round differently.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  target_compile_options(lm_flags INTERFACE -fsigned-char -ffp-contract=off -Wno-psabi)
endif()
# A precompiled header is valid only for targets that have the same definitions.
target_link_libraries(lm_flags INTERFACE fmt::fmt)

set(lm_optimized_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <deque> <filesystem> <fstream>
  <functional> <map> <memory> <optional> <random> <set> <span> <sstream> <string> <thread> <vector>
  <fmt/format.h> <fmt/ranges.h>
  <asio/awaitable.hpp> <asio/basic_stream_socket.hpp> <asio/basic_waitable_timer.hpp>
  <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/posix/basic_stream_descriptor.hpp> <asio/post.hpp>
  <asio/use_awaitable.hpp>)
set(lm_test_headers ${lm_optimized_headers} <nlohmann/json.hpp> <gmock/gmock.h> <gtest/gtest.h>)

set(lm_empty_source ${PROJECT_BINARY_DIR}/empty.cpp)
file(CONFIGURE OUTPUT ${lm_empty_source} CONTENT "")

# The batches are declared first, so that the build does not end with one of them on a single core.
# A whole batch needs 2 GB to compile, so a machine with less memory divides it.
cmake_host_system_information(RESULT lm_memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
if(CMAKE_BUILD_TYPE STREQUAL Release AND LOCKMARK_UNITY GREATER 1)
  foreach(batch IN LISTS lm_batches)
    add_library(lm_${batch}_batch STATIC)
    target_compile_options(lm_${batch}_batch PRIVATE -O0)
    set_target_properties(lm_${batch}_batch PROPERTIES LINK_INTERFACE_MULTIPLICITY 3)
    if(lm_memory_mib GREATER 7000)
      set_target_properties(lm_${batch}_batch PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
    else()
      set_target_properties(lm_${batch}_batch PROPERTIES UNITY_BUILD_BATCH_SIZE 20)
    endif()
  endforeach()
endif()

# share_headers(TARGET KIND LEVEL [LIBRARY...]): in a unity build, gives the target the headers in
# lm_KIND_headers, precompiled at this optimization level. They refer to symbols of lm_async.
# g++ 14 rejects headers that were precompiled at another level.
function(share_headers name kind level)
  if(LOCKMARK_UNITY LESS 2)
    return()
  endif()
  set(owner lm_${kind}_pch${level})
  if(NOT TARGET ${owner})
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${lm_empty_source})
    target_link_libraries(${owner} PRIVATE lm_flags ${ARGN})
    target_compile_options(${owner} PRIVATE ${level})
    target_precompile_headers(${owner} PRIVATE ${lm_${kind}_headers})
  endif()
  target_precompile_headers(${name} REUSE_FROM ${owner})
  if(NOT name STREQUAL lm_async)
    target_link_libraries(${name} PRIVATE lm_async)
  endif()
endfunction()

# Sets `result` to the batch of a source, or to nothing if the source is optimized.
function(batch_of result source)
  cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
  cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  set(${result} "" PARENT_SCOPE)
  foreach(batch IN LISTS lm_batches)
    list(JOIN lm_${batch}_sources "|" pattern)
    if(path MATCHES "${pattern}")
      set(${result} ${batch} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

# Compiles a source of a library in a batch. The two static libraries then depend on each other.
function(add_to_batch batch library source)
  set(target lm_${batch}_batch)
  get_target_property(members ${target} LINK_LIBRARIES)
  if(NOT library IN_LIST members)
    target_link_libraries(${target} PRIVATE ${library})
    target_link_libraries(${library} PRIVATE ${target})
    target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>)
  endif()
  target_sources(${target} PRIVATE ${source})
endfunction()

# lockmark_library(NAME [SOURCES...] [USES libs...]): one folder's code. Add a source that has its
# own properties with target_sources instead, so that it stays in this library.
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

  set(is_optimized FALSE)
  foreach(source IN LISTS arg_SOURCES)
    batch_of(batch ${source})
    if(batch AND LOCKMARK_UNITY GREATER 1)
      add_to_batch(${batch} ${name} ${source})
      continue()
    endif()
    # Without batches, a library that has any optimized source is optimized as a whole.
    target_sources(${name} PRIVATE ${source})
    if(NOT batch)
      set(is_optimized TRUE)
    endif()
  endforeach()
  if(NOT is_optimized)
    target_sources(${name} PRIVATE ${lm_empty_source})
    target_compile_options(${name} PRIVATE -O0)
    return()
  endif()
  set(level -O2)
  if(folder IN_LIST lm_lightly_optimized)
    set(level -O1)
  endif()
  target_compile_options(${name} PRIVATE ${level})
  set_property(GLOBAL APPEND PROPERTY lm_objects${level} $<TARGET_OBJECTS:${name}>)
  if(";${name};${arg_USES};" MATCHES ";lm_(async|config|load|run|participants);")
    share_headers(${name} optimized ${level})
  endif()
endfunction()

# lockmark_generated(LIBRARY NAME SOURCE): adds a source that a custom command writes. It gets its own
# target, because the command would otherwise wait until every dependency of the library is built.
function(lockmark_generated library name source)
  add_library(${library}_${name} STATIC ${source})
  target_link_libraries(${library}_${name} PRIVATE lm_flags)
  target_compile_options(${library}_${name} PRIVATE -O0)
  target_link_libraries(${library} PRIVATE ${library}_${name})
endfunction()

# lockmark_program(NAME [EXCLUDE_FROM_ALL]): an executable with the whole program. The linker keeps
# the first copy of each inline function and template instance, so optimized objects come first.
function(lockmark_program name)
  get_property(o2 GLOBAL PROPERTY lm_objects-O2)
  get_property(o1 GLOBAL PROPERTY lm_objects-O1)
  add_executable(${name} ${ARGN} ${o2} ${o1} ${PROJECT_SOURCE_DIR}/program/main.cpp)
  target_link_libraries(${name} PRIVATE lm_cli)
endfunction()
