# Declares how the libraries are compiled: their options, optimization level and precompiled headers.

# Asio 1.22 chooses between aligned_alloc and operator new by whether a standard header happens to
# come before it, so two files of one program would disagree on who frees a handler.
target_compile_definitions(lm_flags INTERFACE
  ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED ASIO_DISABLE_STD_ALIGNED_ALLOC
  ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=16)
# g++ reports a mismatch when it inlines only one of a class's operator new and operator delete.
target_compile_options(lm_flags INTERFACE -Wno-mismatched-new-delete)
# Compute the same results on arm64 as on x86-64. Otherwise char would be unsigned, and fused
# multiply-add would round differently.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  target_compile_options(lm_flags INTERFACE -fsigned-char -ffp-contract=off -Wno-psabi)
endif()
# The memory for each compiler, if one runs on every core. A container may have a lower limit.
cmake_host_system_information(RESULT lm_memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
include(ProcessorCount)
ProcessorCount(lm_cores)
if(lm_cores EQUAL 0)
  set(lm_cores 1)
endif()
foreach(file IN ITEMS memory.max memory/memory.limit_in_bytes)
  if(EXISTS /sys/fs/cgroup/${file})
    file(STRINGS /sys/fs/cgroup/${file} limit REGEX "^[0-9]+$")
    if(limit)
      math(EXPR limit "${limit} >> 20")
      if(limit LESS lm_memory_mib)
        set(lm_memory_mib ${limit})
      endif()
    endif()
  endif()
endforeach()
math(EXPR lm_memory_per_core_mib "${lm_memory_mib} / ${lm_cores}")
# By default, g++ collects garbage from 128 MiB on, which takes up to a tenth of its time here.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND lm_memory_per_core_mib GREATER 3072)
  target_compile_options(lm_flags INTERFACE --param=ggc-min-heapsize=786432)
endif()
# A precompiled header is valid only for targets that have the same definitions.
target_link_libraries(lm_flags INTERFACE fmt::fmt)

set(LOCKMARK_DEBUG_LEVEL O0 CACHE STRING "The optimization level of libraries in a Debug build")

set(lm_library_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <deque> <filesystem> <fstream>
  <functional> <map> <memory> <optional> <random> <set> <span> <sstream> <string> <thread> <vector>
  <fmt/format.h> <fmt/ranges.h> <nlohmann/json.hpp>
  <asio/basic_stream_socket.hpp> <asio/basic_waitable_timer.hpp>
  <asio/io_context.hpp> <asio/ip/tcp.hpp> <asio/posix/basic_stream_descriptor.hpp> <asio/post.hpp>)
set(lm_test_headers ${lm_library_headers} <gmock/gmock.h> <gtest/gtest.h>)

set(lm_empty_source ${PROJECT_BINARY_DIR}/empty.cpp)
file(CONFIGURE OUTPUT ${lm_empty_source} CONTENT "")

# share_headers(TARGET KIND LEVEL [LIBRARY...]): in a unity build, gives the target the headers in
# lm_KIND_headers, precompiled at this optimization level. They refer to symbols of lm_async.
# g++ rejects headers that were precompiled at another level.
function(share_headers name kind level)
  if(LOCKMARK_UNITY LESS 2)
    return()
  endif()
  set(owner lm_${kind}_pch${level})
  if(NOT TARGET ${owner})
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${lm_empty_source})
    target_link_libraries(${owner} PRIVATE lm_flags ${ARGN})
    target_compile_options(${owner} PRIVATE ${level})
    # With timestamps in it, ccache could reuse neither the header nor the objects that depend on it.
    target_compile_options(${owner} PRIVATE
      "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
    target_precompile_headers(${owner} PRIVATE ${lm_${kind}_headers})
  endif()
  target_precompile_headers(${name} REUSE_FROM ${owner})
  if(NOT name STREQUAL lm_async)
    target_link_libraries(${name} PRIVATE lm_async)
  endif()
endfunction()

# lockmark_library(NAME OPTIMIZE level [ALSO_IN_DEBUG] SOURCES files... [HOT_SOURCES files...]
#                  [COLD_SOURCES files...] [USES libraries...])
# OPTIMIZE is the level of a Release build: O2 for code that runs once per attempt or computes a lot,
# and Og for the rest. COLD_SOURCES are the rest of an O2 library, which batches.cmake gives Og.
# HOT_SOURCES get O3 in one small batch, so that their calls to each other can be inlined.
# O0 is not allowed: the linker keeps any one copy of an inline function, and an unoptimized copy
# would slow down the measured path.
# With ALSO_IN_DEBUG, a Debug build uses O1. That is for code in which tests spend much time.
function(lockmark_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ALSO_IN_DEBUG" "OPTIMIZE"
    "SOURCES;HOT_SOURCES;COLD_SOURCES;USES")
  if(NOT arg_OPTIMIZE MATCHES "^O[2g]$")
    message(FATAL_ERROR "${name} must state its optimization level: OPTIMIZE O2 or Og")
  endif()
  add_library(${name} STATIC ${arg_SOURCES} ${arg_HOT_SOURCES} ${arg_COLD_SOURCES})
  set_target_properties(${name} PROPERTIES
    LOCKMARK_HOT_SOURCES "${arg_HOT_SOURCES}" LOCKMARK_COLD_SOURCES "${arg_COLD_SOURCES}")
  set_property(GLOBAL APPEND PROPERTY lm_libraries_${arg_OPTIMIZE} ${name})
  target_link_libraries(${name} PUBLIC lm_flags ${arg_USES})
  if(CMAKE_BUILD_TYPE STREQUAL Release)
    target_compile_options(${name} PRIVATE -${arg_OPTIMIZE})
    share_headers(${name} library -${arg_OPTIMIZE})
  elseif(CMAKE_BUILD_TYPE STREQUAL Debug)
    set(level -${LOCKMARK_DEBUG_LEVEL})
    if(arg_ALSO_IN_DEBUG)
      set(level -O1)
    endif()
    target_compile_options(${name} PRIVATE ${level})
    share_headers(${name} library ${level})
  endif()
endfunction()

# lockmark_generated(LIBRARY NAME SOURCE): adds a source that a custom command writes. It gets its own
# target, because the command would otherwise wait until every dependency of the library is built.
function(lockmark_generated library name source)
  add_library(${library}_${name} STATIC ${source})
  target_link_libraries(${library}_${name} PRIVATE lm_flags)
  target_compile_options(${library}_${name} PRIVATE -Og)
  target_link_libraries(${library} PRIVATE ${library}_${name})
endfunction()
