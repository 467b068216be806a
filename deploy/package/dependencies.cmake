# Reports every missing build dependency in one message; find_package() would stop at the first.
# It needs no compiler, so it also works before project() and as a script (cmake -P).
cmake_policy(VERSION 4.4)

# needed_groups(RESULT): the values of the last column of dependencies.txt that this build needs.
function(needed_groups result)
  set(groups always)
  if(NOT CMAKE_CXX_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE AND NOT DEFINED ENV{CXX})
    list(APPEND groups compiler)
  endif()
  if(NOT LOCKMARK_MYSQL_CLIENT STREQUAL "mysql")
    list(APPEND groups mariadb)
  endif()
  if(NOT LOCKMARK_CHART_JS)
    list(APPEND groups charts)
  endif()
  if(LOCKMARK_AGENTS OR NOT DEFINED LOCKMARK_AGENTS)
    list(APPEND groups agents)
  endif()
  if(LOCKMARK_BUILD_TESTS OR NOT DEFINED LOCKMARK_BUILD_TESTS)
    list(APPEND groups tests)
  endif()
  set(${result} ${groups} PARENT_SCOPE)
endfunction()

# locate_dependency(RESULT KIND NAME...)
function(locate_dependency result kind)
  # Before project(), CMake knows neither the system prefixes nor the multiarch folders.
  string(REPLACE ":" ";" from_environment "$ENV{CMAKE_PREFIX_PATH}")
  set(prefixes ${CMAKE_PREFIX_PATH} ${from_environment} /usr/local /usr)
  cmake_host_system_information(RESULT processor QUERY OS_PLATFORM)
  if(CMAKE_CROSSCOMPILING)
    set(processor ${CMAKE_SYSTEM_PROCESSOR})
  endif()
  set(header_folders include include/${processor}-linux-gnu include/mariadb include/mysql
    include/postgresql)
  set(library_folders lib lib64 lib/${processor}-linux-gnu)
  if(kind STREQUAL "program")
    find_program(lm_located NAMES ${ARGN} NO_CACHE)
  elseif(kind STREQUAL "script")
    find_file(lm_located NAMES ${ARGN} NO_CACHE NO_DEFAULT_PATH
      PATHS /usr/share/javascript/chart.js /usr/share/nodejs/chart.js/dist)
  else()
    find_file(lm_located NAMES ${ARGN} NO_CACHE PATHS ${prefixes} PATH_SUFFIXES ${${kind}_folders})
  endif()
  set(${result} ${lm_located} PARENT_SCOPE)
endfunction()

function(require_dependencies)
  set(hint_agents " To omit agents and gRPC, set the CMake option LOCKMARK_AGENTS=OFF.\n")
  set(hint_charts " To use your own Chart.js, set the CMake option LOCKMARK_CHART_JS=FILE.\n")
  set(hint_tests " To build without tests, set the CMake option LOCKMARK_BUILD_TESTS=OFF.\n")
  needed_groups(groups)
  set(lines "")
  set(packages "")
  set(hints "")
  file(STRINGS ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/dependencies.txt rows REGEX "^[^#]")
  foreach(row IN LISTS rows)
    string(REPLACE "|" ";" row "${row}")
    list(POP_FRONT row name package kind files group)
    separate_arguments(files)
    locate_dependency(path ${kind} ${files})
    if(group IN_LIST groups AND NOT path)
      list(GET files 0 file)
      string(APPEND lines "   ${name} (${file})\n")
      string(APPEND packages " ${package}")
      list(APPEND hints "${hint_${group}}")
    endif()
  endforeach()
  if(packages)
    list(REMOVE_DUPLICATES hints)
    # CMake does not rewrap lines that start with a space.
    message(FATAL_ERROR
      " Cannot build lockmark, because these system packages are missing:\n${lines}"
      " On Debian, install them with:\n"
      "   sudo apt-get install --no-install-recommends${packages}\n"
      " On other systems, install the packages that provide the files in parentheses.\n"
      " If a library is in a nonstandard location, add its prefix to CMAKE_PREFIX_PATH.\n"
      ${hints}
      " The prebuilt tarball and wheel need none of these packages. See docs/install.md.")
  endif()
endfunction()

# Before project(), the target of a toolchain file is not known yet.
if(PROJECT_NAME OR NOT CMAKE_TOOLCHAIN_FILE)
  require_dependencies()
endif()
