cmake_minimum_required(VERSION 4.4)
project(lockmark VERSION 1.0.0 LANGUAGES CXX
  DESCRIPTION "Benchmarks distributed locks on real clusters")

include(deploy/package/compiler.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

set(LOCKMARK_SANITIZE "" CACHE STRING "Value of -fsanitize, empty for none")
# More than half of the time of a median file goes into headers, which a batch reads once. check and
# quickstart batch; one who edits a file and compiles it again is faster without.
set(LOCKMARK_UNITY 0 CACHE STRING "Source files per unity batch; 0 compiles each file separately")
if(LOCKMARK_UNITY GREATER 1)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE ${LOCKMARK_UNITY})
  # Of a type that has a member of an anonymous namespace's type g++ warns outside the main file,
  # taking it for a header. In a batch no source is the main file.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
endif()

set(LOCKMARK_MYSQL_CLIENT mariadb CACHE STRING "The client library of mysql/*: mariadb or mysql")
option(LOCKMARK_AGENTS "Support load generation from other machines (needs gRPC)" ON)
option(LOCKMARK_BUILD_TESTS "Build the tests and benchmarks (needs GoogleTest and Benchmark)" ON)
option(LOCKMARK_WERROR "Treat compiler warnings as errors" OFF)

include(deploy/package/dependencies.cmake OPTIONAL)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(PkgConfig REQUIRED)

# The fastest linker that is here: a check links some eighty programs.
foreach(linker IN ITEMS mold lld)
  find_program(LOCKMARK_${linker} NAMES ${linker} ld.${linker})
  if(LOCKMARK_${linker})
    add_link_options(-fuse-ld=${linker})
    break()
  endif()
endforeach()

# What every target of the project is compiled with.
add_library(lm_flags INTERFACE)
target_include_directories(lm_flags INTERFACE ${PROJECT_SOURCE_DIR})
# -Wcpp: the Abseil of Debian 12 includes <ciso646>, which warns that it is obsolete.
target_compile_options(lm_flags INTERFACE
  -Wall -Wextra -Wconversion -Wshadow -Wno-cpp $<$<BOOL:${LOCKMARK_WERROR}>:-Werror>
  $<$<CONFIG:Debug>:-g1>)
# A relative __FILE__ lets ccache reuse the objects of another checkout.
target_compile_options(lm_flags INTERFACE -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # Warnings are g++'s business: clang's differ with its version.
  target_compile_options(lm_flags INTERFACE -w)
endif()
if(LOCKMARK_SANITIZE)
  # Without no-sanitize-recover, UBSan prints what it found and the test passes.
  target_compile_options(lm_flags INTERFACE
    -fsanitize=${LOCKMARK_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(lm_flags INTERFACE -fsanitize=${LOCKMARK_SANITIZE})
  if(LOCKMARK_SANITIZE MATCHES thread)
    # Asio has fences, which g++ warns that TSan does not model; it then sees too little, not wrong.
    target_compile_options(lm_flags INTERFACE -Wno-tsan)
  endif()
endif()

# Sets `result` to the files that match `pattern` in the folders of drivers/, without tests.
function(backend_sources result pattern)
  file(GLOB files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/drivers/*/${pattern})
  list(FILTER files EXCLUDE REGEX "_(test|fuzz|bench)\\.cpp$")
  set(${result} ${files} PARENT_SCOPE)
endfunction()

include(deploy/compile.cmake)
include(deploy/batches.cmake)
include(tests/targets.cmake)
include(deploy/fuzz.cmake)
include(deploy/package/libraries.cmake)
include(deploy/package/static.cmake)

foreach(folder IN ITEMS
    harness/base harness/job harness/measure harness/analysis harness/engine harness/output
    workloads deploy/local deploy/inject drivers runner studies program)
  add_subdirectory(${folder})
endforeach()
if(lm_merges)
  merge_libraries()
endif()
if(LOCKMARK_BUILD_TESTS)
  add_subdirectory(tests)
  add_subdirectory(dashboards)
  add_subdirectory(tools)
endif()

include(deploy/package/package.cmake)
