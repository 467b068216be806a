# Each job file becomes a raw string in the program; building again after an edit is enough.
file(GLOB job_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/jobs
  ${CMAKE_CURRENT_SOURCE_DIR}/jobs/*.yaml)
set(shipped_jobs "")
foreach(file IN LISTS job_files)
  set(path ${CMAKE_CURRENT_SOURCE_DIR}/jobs/${file})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  string(REGEX REPLACE "\\.yaml$" "" name ${file})
  file(READ ${path} text)
  string(APPEND shipped_jobs "      {\"${name}\", R\"lockmark(${text})lockmark\"},\n")
endforeach()
foreach(name IN ITEMS claims faults)
  file(READ ${name}.yaml shipped_${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
    ${CMAKE_CURRENT_SOURCE_DIR}/${name}.yaml)
endforeach()
configure_file(jobs.cpp.in ${CMAKE_CURRENT_BINARY_DIR}/jobs.cpp @ONLY)

lockmark_library(lm_workloads OPTIMIZE O2
  SOURCES commit.cpp transaction.cpp
  HOT_SOURCES mutex.cpp
  COLD_SOURCES fault_catalogue.cpp ${CMAKE_CURRENT_BINARY_DIR}/jobs.cpp
  USES lm_async lm_base)
