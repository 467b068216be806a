lockmark_library(lm_capacity_search OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES search/confirmation.cpp search/edge_estimate.cpp search/evidence.cpp
    search/floor_estimate.cpp search/objective.cpp search/objective_evidence.cpp search/probe.cpp
    search/rate_search.cpp search/rate_search_conclusion.cpp model/deployment.cpp
    model/decline.cpp model/instability.cpp model/key_demand.cpp model/key_limit.cpp
    model/observed.cpp
    model/queue_model.cpp model/trace_bursts.cpp model/trace_queues.cpp model/usl.cpp
    measure/step_meter.cpp measure/stepper.cpp
  USES lm_config lm_effects lm_measure lm_report lm_run lm_stats lm_trace)
lockmark_library(lm_capacity OPTIMIZE Og
  SOURCES capacity_command.cpp capacity_options.cpp capacity_rows.cpp capacity_runs.cpp
    answer/advice.cpp answer/answer.cpp answer/diagnosis.cpp answer/plan.cpp
    answer/plan_servers.cpp answer/plan_timeouts.cpp
    answer/words.cpp measure/study.cpp measure/study_advice.cpp measure/study_budget.cpp
    measure/study_calibration.cpp measure/study_inputs.cpp measure/study_replay.cpp
    measure/study_sweep.cpp report/saved_study.cpp report/prometheus.cpp report/report_chart.cpp
    report/report_comparison.cpp report/study_record.cpp report/report_ledger.cpp
    report/report_brief.cpp report/report_output.cpp report/report_pages.cpp
    report/report_summary.cpp
  USES lm_capacity_search lm_runner)

lockmark_test(capacity_test
  SOURCES answer/answer_test.cpp answer/plan_test.cpp measure/step_meter_test.cpp
    capacity_runs_test.cpp measure/study_test.cpp model/instability_test.cpp
    model/key_demand_test.cpp
    model/decline_test.cpp model/queue_model_test.cpp
    model/trace_bursts_test.cpp model/usl_test.cpp report/prometheus_test.cpp
    report/report_brief_test.cpp report/report_comparison_test.cpp
    search/edge_estimate_test.cpp search/evidence_test.cpp
    search/floor_estimate_test.cpp search/objective_test.cpp search/rate_search_test.cpp
  USES lm_capacity lm_metrics_testing LABELS unit)
lockmark_test(capacity_simulation_test
  SOURCES search/rate_search_simulation_test.cpp USES lm_capacity LABELS simulation SHARDS 4)
lockmark_fuzz(capacity_fuzz SOURCES report/capacity_fuzz.cpp FUZZES lm_capacity LONGEST 2048)
