# The dashboards and the alerts, on a real Prometheus.
python_test(dashboards_test dashboards_test.py Quick LABELS server)
python_test(extended_dashboards_test dashboards_test.py Extended LABELS extended)

# Grafana's provisioning files and the Compose file.
end_to_end_test(deployment_test SOURCES deployment_test.cpp USES yaml-cpp LABELS unit)
end_to_end_test(compose_schema_test SOURCES schema_test.cpp LABELS schema)
