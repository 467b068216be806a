set(lm_revision ${CMAKE_CURRENT_BINARY_DIR}/generated/lockmark_revision.hpp)
add_custom_target(lm_revision
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DHEADER=${lm_revision}
    -P ${CMAKE_CURRENT_SOURCE_DIR}/revision.cmake
  BYPRODUCTS ${lm_revision})

lockmark_library(lm_run
  SOURCES actor.cpp build_info.cpp collector.cpp controller.cpp controller_begin.cpp
    controller_end.cpp demand.cpp
    fault_findings.cpp fit.cpp folder.cpp freezes.cpp guarding.cpp hiccup.cpp history_checker.cpp
    host.cpp judge_run.cpp result_json.cpp result_sections.cpp run_job.cpp
    thread_worker_pool.cpp validity.cpp watch.cpp worker.cpp
    error_counts.cpp error_verdict.cpp final_probe.cpp progress_rules.cpp verdict_json.cpp
    cgroup.cpp participants/assignment.cpp participants/deaths.cpp participants/interval_codec.cpp
    participants/participant.cpp participants/process_worker_pool.cpp
    participants/record_channel.cpp participants/remote.cpp participants/shared_memory.cpp
    participants/spawn.cpp
  USES lm_async lm_base lm_check lm_config lm_faults lm_housekeeping lm_pace lm_stats fmt::fmt
    nlohmann_json::nlohmann_json)
add_dependencies(lm_run lm_revision)
set(lm_build_facts
  LOCKMARK_VERSION="${PROJECT_VERSION}"
  "LOCKMARK_COMPILER=\"${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}\""
  LOCKMARK_BUILD_TYPE="${CMAKE_BUILD_TYPE}"
  LOCKMARK_SANITIZE="${LOCKMARK_SANITIZE}")
set_source_files_properties(build_info.cpp PROPERTIES
  INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR}/generated
  COMPILE_DEFINITIONS "${lm_build_facts}")

lockmark_test(run_folder_test
  SOURCES fault_recovery_test.cpp folder_test.cpp result_json_test.cpp sample_result.cpp
  USES lm_run LABELS unit)
lockmark_test(run_test
  SOURCES history_checker_test.cpp broken_driver_test.cpp descriptors_test.cpp driver_says_test.cpp
    fault_findings_test.cpp freezes_test.cpp history_test.cpp live_test.cpp
    opening_test.cpp pause_test.cpp run_faults_test.cpp run_test.cpp safety_test.cpp
    validity_test.cpp
  USES lm_run lm_workloads lm_memory lm_faulty lm_combined LABELS unit LONG)
lockmark_test(verdicts_test SOURCES verdicts_test.cpp
  USES lm_run lm_workloads lm_memory LABELS unit)
lockmark_test(cgroup_test SOURCES cgroup_test.cpp USES lm_run LABELS unit)
lockmark_test(participants_memory_test SOURCES participants/memory_test.cpp
  USES lm_run LABELS unit threaded)
lockmark_benchmark(run_bench SOURCES run_bench.cpp USES lm_run lm_workloads lm_memory)
