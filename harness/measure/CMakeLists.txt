lockmark_library(lm_measure OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES attempt_log.cpp error_counts.cpp host/hiccup.cpp local_findings.cpp stage_meter.cpp
  HOT_SOURCES gap_finder.cpp history_checker.cpp history_reader.cpp
  COLD_SOURCES fault_findings.cpp logged_errors.cpp resources.cpp server_cpu.cpp server_report.cpp
    host/cgroup.cpp host/cpu_meter.cpp host/cpu_model.cpp host/host.cpp host/noise.cpp
    host/proc_files.cpp host/run_processes.cpp host/validity.cpp
  USES lm_async lm_base lm_check lm_config lm_faults lm_stats lm_waits fmt::fmt)
lockmark_test(measure_test
  SOURCES fault_findings_test.cpp history_checker_test.cpp logged_errors_test.cpp many_keys_test.cpp
    resources_test.cpp sampled_keys_test.cpp server_cpu_test.cpp stage_meter_test.cpp
    host/cgroup_test.cpp host/cpu_meter_test.cpp host/cpu_model_test.cpp host/proc_files_test.cpp
    host/validity_test.cpp
  USES lm_measure LABELS unit)
lockmark_test(allocation_test SOURCES allocation_test.cpp USES lm_measure LABELS server)
lockmark_fuzz(proc_files_fuzz SOURCES host/proc_files_fuzz.cpp host/proc_files.cpp LONGEST 256)
lockmark_fuzz(logged_errors_fuzz SOURCES logged_errors_fuzz.cpp logged_errors.cpp error_counts.cpp
  USES lm_base LONGEST 512)

add_subdirectory(check)
add_subdirectory(waits)
