set(lm_revision ${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_revision.hpp)
add_custom_target(lm_revision
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DHEADER=${lm_revision}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/revision.cmake
  BYPRODUCTS ${lm_revision})

lockmark_library(lm_result OPTIMIZE Og ALSO_IN_DEBUG
  SOURCES attempts_json.cpp bottleneck.cpp client_json.cpp deadlocks.cpp
    error_verdict.cpp excuses.cpp failure_causes.cpp folder.cpp late_grants.cpp
    freezes.cpp load_json.cpp progress_rules.cpp result_json.cpp result_sections.cpp shortfalls.cpp
    load_causes.cpp recoveries.cpp server_causes.cpp standby.cpp time_account.cpp
    interval_judge.cpp unserved_findings.cpp
    verdict_json.cpp wait_analysis.cpp waits_json.cpp writes.cpp
    client_queue.cpp loss_causes.cpp nodes.cpp outages.cpp
  USES lm_measure lm_verdict nlohmann_json::nlohmann_json)
target_sources(lm_result PRIVATE build_info.cpp)
add_dependencies(lm_result lm_revision)
set(lm_build_facts
  LOCKMARK_VERSION="${PROJECT_VERSION}"
  "LOCKMARK_COMPILER=\"${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}\""
  LOCKMARK_BUILD_TYPE="${CMAKE_BUILD_TYPE}"
  LOCKMARK_SANITIZE="${LOCKMARK_SANITIZE}")
set_source_files_properties(build_info.cpp PROPERTIES
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR}/generated
  COMPILE_DEFINITIONS "${lm_build_facts}")

lockmark_test_library(lm_sample_result SOURCES testing/sample_result.cpp USES lm_run)
lockmark_test(result_test
  SOURCES bottleneck_test.cpp fault_recovery_test.cpp folder_test.cpp result_json_test.cpp
    unserved_findings_test.cpp
  USES lm_sample_result LABELS unit)
