lockmark_library(lm_audit_model
  SOURCES model/checker.cpp model/claims.cpp model/exclusion_rules.cpp model/history.cpp
    model/holds.cpp model/outlook.cpp model/progress_rules.cpp model/resource_rules.cpp
    model/result_rules.cpp
  USES fmt::fmt)
lockmark_library(lm_audit
  SOURCES audit.cpp bench.cpp catalogue.cpp hammer.cpp injection.cpp judgement.cpp
    message_proxy.cpp party.cpp recording.cpp stage.cpp stall_monitor.cpp subject.cpp tally.cpp
    trace.cpp
    cases/conventions.cpp cases/exclusion.cpp cases/expiry.cpp cases/optimistic.cpp
    cases/quorum.cpp cases/recovery.cpp cases/renewal.cpp cases/sharing.cpp cases/stress.cpp
    cases/waiting.cpp
  USES lm_async lm_base lm_config lm_housekeeping lm_proxy fmt::fmt)
lockmark_library(lm_audit_report
  SOURCES report/accepted.cpp report/findings.cpp report/html.cpp report/machine_formats.cpp
    report/output.cpp report/shortened_trace.cpp report/summary.cpp report/text.cpp
  USES lm_async lm_config lm_report)
lockmark_templates(lm_audit_report lockmark::audit report)

lockmark_test(audit_model_test SOURCES model/progress_test.cpp model/safety_test.cpp
  USES lm_audit_model LABELS unit)
lockmark_test(audit_test
  SOURCES message_proxy_test.cpp tally_test.cpp trace_test.cpp report/report_test.cpp
  USES lm_audit lm_audit_report LABELS unit)
lockmark_fuzz(accepted_fuzz SOURCES report/accepted_fuzz.cpp report/accepted.cpp
  SEEDS report/accepted_fuzz.seeds USES lm_async lm_base fmt::fmt LONGEST 256)
lockmark_fuzz(audit_fuzz SOURCES report/audit_fuzz.cpp SEEDS report/audit_fuzz.seeds
  FUZZES lm_audit_report LONGEST 2048)
