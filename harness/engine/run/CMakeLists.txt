lockmark_library(lm_run OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES collector.cpp
  COLD_SOURCES cluster_events.cpp controller.cpp controller_begin.cpp controller_blocks.cpp
    controller_end.cpp controller_server_cpu.cpp controller_targets.cpp demand.cpp
    final_probe.cpp fit.cpp guarding.cpp judge_run.cpp lock_probe.cpp run_job.cpp watch.cpp
  USES lm_doctor lm_housekeeping lm_load lm_result)
lockmark_test(run_test
  SOURCES batches_test.cpp blocks_test.cpp
    broken_driver_test.cpp descriptors_test.cpp driver_says_test.cpp freezes_test.cpp
    history_test.cpp live_test.cpp opening_test.cpp overload_test.cpp pause_test.cpp
    run_faults_test.cpp run_test.cpp safety_test.cpp workloads_test.cpp
  USES lm_run lm_workloads lm_memory lm_faulty lm_combined LABELS unit)
lockmark_test(verdicts_test SOURCES verdicts_test.cpp cluster_events_test.cpp
  USES lm_participants lm_workloads lm_memory LABELS unit)
lockmark_test(lock_probe_test SOURCES lock_probe_test.cpp
  USES lm_run lm_workloads lm_memory lm_faulty LABELS unit)
lockmark_benchmark(run_bench SOURCES run_bench.cpp USES lm_run lm_workloads lm_memory)
