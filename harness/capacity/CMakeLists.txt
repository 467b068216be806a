lockmark_library(lm_capacity
  SOURCES confirmation.cpp floor_estimate.cpp objective_evidence.cpp probe.cpp
    rate_search_conclusion.cpp edge_estimate.cpp evidence.cpp objective.cpp observed.cpp plan.cpp
    queue_model.cpp rate_search.cpp report_json.cpp report_output.cpp report_pages.cpp
    step_meter.cpp stepper.cpp study.cpp study_calibration.cpp study_sweep.cpp usl.cpp
  USES lm_config lm_measure lm_report lm_stats fmt::fmt nlohmann_json::nlohmann_json)
lockmark_test(capacity_test
  SOURCES edge_estimate_test.cpp evidence_test.cpp objective_test.cpp queue_model_test.cpp
    floor_estimate_test.cpp rate_search_test.cpp step_meter_test.cpp study_test.cpp usl_test.cpp
  USES lm_capacity LABELS unit)
lockmark_test(capacity_simulation_test
  SOURCES rate_search_simulation_test.cpp USES lm_capacity LABELS simulation LONG)
lockmark_fuzz(capacity_fuzz SOURCES capacity_fuzz.cpp FUZZES lm_capacity LONGEST 2048)
