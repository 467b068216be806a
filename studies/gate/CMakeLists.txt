lockmark_library(lm_gate
  SOURCES decision.cpp metrics.cpp outcome.cpp outcome_data.cpp rank_shift.cpp session.cpp
    exports.cpp history.cpp hypothesis.cpp threshold.cpp trend.cpp
    block_log.cpp counts.cpp identity.cpp latencies.cpp pooled.cpp samples.cpp
    candidate_checks.cpp error_rates.cpp session_conclusion.cpp threshold_check.cpp
  USES lm_stats lm_report lm_run)
lockmark_test(gate_test
  SOURCES decision_test.cpp history_test.cpp hypothesis_test.cpp
    metrics_test.cpp outcome_test.cpp rank_shift_test.cpp
    session_test.cpp threshold_test.cpp block_log_test.cpp counts_test.cpp identity_test.cpp
    candidate_checks_test.cpp pooled_test.cpp
  USES lm_sample_result lm_gate LABELS unit)
lockmark_test(gate_simulation_test
  SOURCES session_simulation_test.cpp USES lm_gate LABELS simulation)
lockmark_fuzz(history_fuzz SOURCES history_fuzz.cpp FUZZES lm_gate LONGEST 512)
lockmark_fuzz(outcome_fuzz SOURCES outcome_fuzz.cpp USES lm_gate LONGEST 2048)
