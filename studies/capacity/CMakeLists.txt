lockmark_library(lm_capacity
  SOURCES answer.cpp confirmation.cpp deployment.cpp edge_estimate.cpp evidence.cpp
    floor_estimate.cpp json_text.cpp key_demand.cpp key_limit.cpp objective.cpp
    objective_evidence.cpp observed.cpp plan.cpp plan_timeouts.cpp probe.cpp queue_model.cpp
    rate_search.cpp rate_search_conclusion.cpp report_chart.cpp report_comparison.cpp
    report_json.cpp report_ledger.cpp
    report_output.cpp report_pages.cpp report_summary.cpp step_meter.cpp stepper.cpp
    study.cpp study_calibration.cpp study_inputs.cpp study_replay.cpp study_sweep.cpp
    trace_bursts.cpp trace_queues.cpp usl.cpp words.cpp
  USES lm_config lm_measure lm_report lm_run lm_stats lm_trace fmt::fmt
    nlohmann_json::nlohmann_json)
lockmark_test(capacity_test
  SOURCES edge_estimate_test.cpp evidence_test.cpp objective_test.cpp queue_model_test.cpp
    answer_test.cpp floor_estimate_test.cpp key_demand_test.cpp plan_test.cpp rate_search_test.cpp
    report_comparison_test.cpp step_meter_test.cpp study_test.cpp trace_bursts_test.cpp usl_test.cpp
  USES lm_capacity LABELS unit)
lockmark_test(capacity_simulation_test
  SOURCES rate_search_simulation_test.cpp USES lm_capacity LABELS simulation LONG)
lockmark_fuzz(capacity_fuzz SOURCES capacity_fuzz.cpp FUZZES lm_capacity LONGEST 2048)
