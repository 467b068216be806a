# Merges the libraries of a release build into a few large unity batches.
#
# Every batch instantiates the same templates of the standard library, fmt and JSON again, so fewer
# batches take less CPU time, but more memory. merge_libraries() moves each source into the batch
# for its folder and its optimization level. The libraries remain, for their include folders and
# dependencies, and a program that links one of them gets the objects of all batches.

# The memory that a compiler needs for the largest batch, with a margin for the rest of the system.
set(lm_batch_memory_mib 3584)
# With more cores than batches, separate libraries finish sooner, although they take more CPU time.
set(lm_most_cores_for_merging 6)

set(LOCKMARK_MERGE AUTO CACHE STRING
  "Merge libraries into large unity batches: ON, OFF, or AUTO to decide by memory and cores")
if(NOT LOCKMARK_MERGE MATCHES "^(ON|OFF|AUTO)$")
  message(FATAL_ERROR "LOCKMARK_MERGE is '${LOCKMARK_MERGE}'; expected ON, OFF or AUTO")
endif()
set(lm_merges ${LOCKMARK_MERGE})
if(LOCKMARK_UNITY LESS 2 OR NOT CMAKE_BUILD_TYPE STREQUAL Release)
  set(lm_merges OFF)
elseif(LOCKMARK_MERGE STREQUAL AUTO)
  set(lm_merges ON)
  if(lm_memory_per_core_mib LESS lm_batch_memory_mib OR lm_cores GREATER lm_most_cores_for_merging)
    set(lm_merges OFF)
  endif()
endif()
# By default, Ninja runs more jobs than there are cores, and those might not fit into memory.
set_property(GLOBAL APPEND PROPERTY JOB_POOLS lm_large_batches=${lm_cores})

# For each optimization level, the folders of each batch. The first match counts, and the remaining
# folders form one more batch. If a batch outgrows lm_batch_memory_mib, split it here.
set(lm_batch_folders_O2 "drivers|workloads")
set(lm_batch_folders_Og
  "drivers|workloads|deploy|harness/engine/agents" "harness" "program|runner|studies/audit")

# Sets `result` to the name of the batch for a library's sources of this optimization level.
function(batch_name result library level)
  get_target_property(folder ${library} SOURCE_DIR)
  cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  set(name other)
  foreach(folders IN LISTS lm_batch_folders_${level})
    if(folder MATCHES "^(${folders})")
      string(REGEX MATCH "^[a-z]+" name ${folders})
      break()
    endif()
  endforeach()
  set(${result} lm_${name}_${level} PARENT_SCOPE)
endfunction()

# Adds a library's source to a batch, which is created on first use.
function(add_to_batch source library level)
  batch_name(batch ${library} ${level})
  if(NOT TARGET ${batch})
    add_library(${batch} STATIC)
    set_target_properties(${batch} PROPERTIES
      UNITY_BUILD_BATCH_SIZE 0 JOB_POOL_COMPILE lm_large_batches)
    target_compile_options(${batch} PRIVATE -${level})
    share_headers(${batch} library -${level})
    set_property(GLOBAL APPEND PROPERTY lm_batches_${level} ${batch})
  endif()
  target_sources(${batch} PRIVATE ${source})
  get_target_property(linked ${batch} LINK_LIBRARIES)
  if(NOT library IN_LIST linked)
    target_link_libraries(${batch} PRIVATE ${library})
  endif()
endfunction()

# Moves a library's sources into batches, except for those that need their own compiler options.
function(move_to_batches library level)
  get_target_property(folder ${library} SOURCE_DIR)
  get_target_property(sources ${library} SOURCES)
  get_target_property(hot ${library} LOCKMARK_HOT_SOURCES)
  get_target_property(cold ${library} LOCKMARK_COLD_SOURCES)
  set(remaining "")
  foreach(name IN LISTS sources)
    cmake_path(ABSOLUTE_PATH name BASE_DIRECTORY ${folder} NORMALIZE OUTPUT_VARIABLE source)
    get_source_file_property(defines ${source} DIRECTORY ${folder} COMPILE_DEFINITIONS)
    get_source_file_property(alone ${source} DIRECTORY ${folder} SKIP_UNITY_BUILD_INCLUSION)
    if(defines OR alone)
      list(APPEND remaining ${source})
    elseif(name IN_LIST hot)
      add_to_batch(${source} ${library} O3)
    elseif(name IN_LIST cold)
      add_to_batch(${source} ${library} Og)
    else()
      add_to_batch(${source} ${library} ${level})
    endif()
  endforeach()
  # A static library needs at least one source.
  set_target_properties(${library} PROPERTIES SOURCES "${remaining};${lm_empty_source}"
    UNITY_BUILD OFF DISABLE_PRECOMPILE_HEADERS ON)
endfunction()

# Call this after all libraries are declared.
function(merge_libraries)
  add_library(lm_merged INTERFACE)
  # The batches depend on the libraries, so only programs may depend on the batches.
  set(in_program $<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>)
  foreach(level IN ITEMS O2 Og)
    get_property(libraries GLOBAL PROPERTY lm_libraries_${level})
    foreach(library IN LISTS libraries)
      move_to_batches(${library} ${level})
      target_link_libraries(${library} INTERFACE $<${in_program}:lm_merged>)
      target_link_libraries(lm_merged INTERFACE $<LINK_ONLY:${library}>)
    endforeach()
  endforeach()
  # A linker keeps the first copy of an inline function, so the fully optimized objects come first.
  foreach(level IN ITEMS O3 O2 Og)
    get_property(batches GLOBAL PROPERTY lm_batches_${level})
    foreach(batch IN LISTS batches)
      target_link_libraries(lm_merged INTERFACE $<TARGET_OBJECTS:${batch}>)
    endforeach()
  endforeach()
endfunction()
