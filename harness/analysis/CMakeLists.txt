set(lm_revision ${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_revision.hpp)
add_custom_target(lm_revision
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DHEADER=${lm_revision}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/saving/revision.cmake
  BYPRODUCTS ${lm_revision})

lockmark_library(lm_result OPTIMIZE Og ALSO_IN_DEBUG
  SOURCES bottleneck.cpp late_grants.cpp diagnosis/client_queue.cpp diagnosis/deadlocks.cpp
    diagnosis/error_verdict.cpp diagnosis/excuses.cpp diagnosis/failure_causes.cpp
    diagnosis/freezes.cpp diagnosis/interval_judge.cpp diagnosis/load_causes.cpp
    diagnosis/nodes.cpp diagnosis/outages.cpp diagnosis/progress_rules.cpp
    diagnosis/recoveries.cpp diagnosis/server_causes.cpp diagnosis/shortfalls.cpp
    diagnosis/standby.cpp time_account.cpp diagnosis/unserved_findings.cpp
    diagnosis/wait_analysis.cpp diagnosis/writes.cpp saving/attempt_sections.cpp
    saving/folder.cpp saving/load_sections.cpp saving/result_json.cpp saving/result_sections.cpp
    saving/verdict_sections.cpp saving/wait_sections.cpp
  USES lm_measure lm_verdict nlohmann_json::nlohmann_json)
target_sources(lm_result PRIVATE saving/build_info.cpp)
add_dependencies(lm_result lm_revision)
set(lm_build_facts
  LOCKMARK_VERSION="${PROJECT_VERSION}"
  "LOCKMARK_COMPILER=\"${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}\""
  LOCKMARK_BUILD_TYPE="${CMAKE_BUILD_TYPE}"
  LOCKMARK_SANITIZE="${LOCKMARK_SANITIZE}")
set_source_files_properties(saving/build_info.cpp PROPERTIES
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR}/generated
  COMPILE_DEFINITIONS "${lm_build_facts}")

lockmark_test_library(lm_sample_result SOURCES testing/sample_result.cpp USES lm_run)
lockmark_test(result_test
  SOURCES bottleneck_test.cpp diagnosis/fault_recovery_test.cpp diagnosis/unserved_findings_test.cpp
    saving/folder_test.cpp saving/result_json_test.cpp
  USES lm_sample_result LABELS unit)

add_subdirectory(stored)
add_subdirectory(verdict)
