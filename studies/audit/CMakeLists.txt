lockmark_library(lm_audit_model
  SOURCES model/checker.cpp model/claims.cpp model/exclusion_rules.cpp model/history.cpp
    model/holds.cpp model/outlook.cpp model/progress_rules.cpp model/resource_rules.cpp
    model/result_rules.cpp
  USES fmt::fmt)
lockmark_library(lm_audit
  SOURCES admission.cpp audit.cpp bench.cpp calibration.cpp case_runner.cpp catalogue.cpp
    clients.cpp
    conclusion.cpp contention.cpp exploration.cpp injector.cpp message_proxy.cpp party.cpp
    player.cpp stage.cpp stall_monitor.cpp subject.cpp tally.cpp trace.cpp grant_check.cpp
    cases/conventions.cpp cases/exclusion.cpp cases/expiry.cpp cases/optimistic.cpp
    cases/quorum.cpp cases/recovery.cpp cases/renewal.cpp cases/sharing.cpp cases/stress.cpp
    cases/waiting.cpp
    generated/generator.cpp generated/sequence_id.cpp generated/shrinking.cpp
  USES lm_async lm_audit_model lm_base lm_config lm_housekeeping lm_proxy fmt::fmt)
lockmark_library(lm_audit_report
  SOURCES report/accepted.cpp report/findings.cpp report/html.cpp report/machine_formats.cpp
    report/output.cpp report/shortened_trace.cpp report/summary.cpp report/text.cpp
  USES lm_async lm_config lm_report)
lockmark_templates(lm_audit_report lockmark::audit report)

lockmark_test(audit_model_test SOURCES model/progress_test.cpp model/safety_test.cpp
  USES lm_audit_model LABELS unit)
lockmark_test(audit_test
  SOURCES conclusion_test.cpp generated/generator_test.cpp
    message_proxy_test.cpp tally_test.cpp trace_test.cpp report/report_test.cpp
  USES lm_audit lm_audit_report LABELS unit)
lockmark_fuzz(accepted_fuzz SOURCES report/accepted_fuzz.cpp report/accepted.cpp
  SEEDS report/accepted_fuzz.seeds USES lm_async lm_base fmt::fmt LONGEST 256)
lockmark_fuzz(audit_fuzz SOURCES report/audit_fuzz.cpp SEEDS report/audit_fuzz.seeds
  FUZZES lm_audit_report LONGEST 2048)
lockmark_fuzz(sequence_id_fuzz SOURCES generated/sequence_id_fuzz.cpp generated/sequence_id.cpp
  SEEDS generated/sequence_id_fuzz.seeds USES lm_async lm_base lm_config fmt::fmt LONGEST 128)
