# Plays and judges the cases. The drivers' conformance tests use it too.
lockmark_library(lm_audit_cases OPTIMIZE Og
  SOURCES audit.cpp case_list.cpp case_runner.cpp catalogue.cpp conclusion.cpp
    exploration.cpp tally.cpp cases/conventions.cpp cases/exclusion.cpp
    cases/expiry.cpp cases/optimistic.cpp cases/quorum.cpp cases/recovery.cpp cases/renewal.cpp
    cases/sharing.cpp cases/stress.cpp cases/waiting.cpp generated/choices.cpp
    generated/families.cpp generated/fault_sequences.cpp generated/generator.cpp
    generated/mutation.cpp generated/sequence_id.cpp
    generated/thread_sequences.cpp model/checker.cpp model/claims.cpp model/error_rules.cpp
    model/exclusion_rules.cpp model/history.cpp model/holds.cpp
    model/outlook.cpp model/progress_rules.cpp model/refusal_rules.cpp
    model/resource_rules.cpp model/result_rules.cpp stage/bench.cpp
    stage/calibration.cpp stage/clients.cpp stage/contention.cpp
    stage/expiry_calibration.cpp stage/injector.cpp stage/key_hashes.cpp
    stage/message_proxy.cpp stage/party.cpp stage/player.cpp stage/premises.cpp
    stage/stage.cpp stage/stall_monitor.cpp stage/subject.cpp stage/trace.cpp
    cases/boundaries.cpp model/limit_rules.cpp
    model/blame.cpp model/exceptions.cpp time_left.cpp
  USES lm_async lm_base lm_config lm_housekeeping lm_proxy)
lockmark_library(lm_audit OPTIMIZE Og
  SOURCES audit_command.cpp audit_subject.cpp proxy_check.cpp
    report/accepted.cpp report/findings.cpp report/machine_formats.cpp
    report/output.cpp report/summary.cpp
    slow_requests.cpp
  USES lm_audit_cases lm_framing lm_runner)

lockmark_test(audit_test
  SOURCES conclusion_test.cpp symptom_pool_test.cpp tally_test.cpp generated/generator_test.cpp
    model/progress_test.cpp model/safety_test.cpp model/whole_history_test.cpp
    report/report_test.cpp stage/calibration_test.cpp stage/message_proxy_test.cpp
    stage/premises_test.cpp stage/trace_test.cpp model/limit_test.cpp model/error_test.cpp
    time_left_test.cpp
  USES lm_audit LABELS unit)
lockmark_fuzz(accepted_fuzz SOURCES report/accepted_fuzz.cpp report/accepted.cpp
  USES lm_async lm_base fmt::fmt LONGEST 256)
lockmark_fuzz(audit_fuzz SOURCES report/audit_fuzz.cpp
  FUZZES lm_audit LONGEST 2048)
lockmark_fuzz(sequence_id_fuzz SOURCES generated/sequence_id_fuzz.cpp generated/sequence_id.cpp
  USES lm_async lm_base lm_config fmt::fmt LONGEST 128)
