lockmark_library(lm_gate_decision OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES decision/counts.cpp decision/decision.cpp decision/error_rates.cpp decision/hypothesis.cpp
    decision/large_effects.cpp decision/latencies.cpp decision/pooled.cpp decision/rank_shift.cpp
    decision/metric_names.cpp decision/samples.cpp decision/session.cpp
    decision/session_conclusion.cpp
  USES lm_stats lm_report lm_run)
lockmark_library(lm_gate OPTIMIZE Og
  SOURCES gate_command.cpp bench/gate_bench.cpp bench/gate_bench_setup.cpp bench/gate_progress.cpp
    bench/gate_run.cpp bench/gate_side.cpp bench/stored_baseline.cpp bench/user_commit.cpp
    evidence/block_log.cpp evidence/candidate_checks.cpp evidence/identity.cpp evidence/metrics.cpp
    evidence/resource_check.cpp evidence/side_changes.cpp evidence/slow_candidate.cpp
    report/exports.cpp report/history.cpp report/outcome.cpp report/outcome_data.cpp
    report/outcome_output.cpp report/outcome_tables.cpp report/prometheus.cpp report/trend.cpp
  USES lm_gate_decision lm_runner)

lockmark_test(gate_test
  SOURCES bench/gate_side_test.cpp decision/counts_test.cpp decision/decision_test.cpp
    decision/hypothesis_test.cpp decision/pooled_test.cpp decision/rank_shift_test.cpp
    decision/session_test.cpp evidence/block_log_test.cpp evidence/candidate_checks_test.cpp
    evidence/identity_test.cpp evidence/metrics_test.cpp evidence/resource_check_test.cpp
    evidence/side_changes_test.cpp evidence/slow_candidate_test.cpp report/history_test.cpp
    decision/metric_names_test.cpp report/outcome_test.cpp report/prometheus_test.cpp
  USES lm_gate lm_metrics_testing lm_sample_result LABELS unit)
lockmark_test(gate_simulation_test
  SOURCES decision/session_simulation_test.cpp USES lm_gate LABELS simulation SHARDS 4)
lockmark_fuzz(history_fuzz SOURCES report/history_fuzz.cpp
  FUZZES lm_gate LONGEST 512)
lockmark_fuzz(outcome_fuzz SOURCES report/outcome_fuzz.cpp USES lm_gate LONGEST 2048)
