# Checks of the dashboards beside this file, and of deploy/prometheus, grafana and compose.
end_to_end_test(dashboards_unit_test
  SOURCES build_test.cpp deployment_test.cpp lint_test.cpp testing/lint.cpp testing/lint_query.cpp
    testing/metric_table.cpp testing/queries.cpp
  USES yaml-cpp LABELS unit)
end_to_end_test(dashboards_test
  SOURCES dashboards_test.cpp promtool_test.cpp testing/prometheus.cpp testing/queries.cpp
    testing/watched_run.cpp
  USES lm_metrics_testing yaml-cpp LABELS extended)
end_to_end_test(dashboards_schema_test SOURCES schema_test.cpp LABELS schema)
