add_subdirectory(clock_shim)
add_subdirectory(link_shim)
add_subdirectory(session_shim)

backend_sources(topologies local/*.cpp)
lockmark_library(lm_local OPTIMIZE Og
  SOURCES
    ask.cpp certificates.cpp cluster.cpp directory.cpp keeper.cpp keeper_start.cpp
    ports.cpp probe.cpp process.cpp record.cpp registry.cpp roles.cpp settings.cpp
    leader_crash.cpp server_settings.cpp shell.cpp state_counts.cpp topology.cpp versions.cpp
    effective_settings.cpp ../../drivers/local_servers.cpp ${topologies}
  USES lm_base lm_time fmt::fmt nlohmann_json::nlohmann_json lm_tls)
backend_sources(settings local/*.mustache)
lockmark_templates(lm_local lockmark::local FILES ${settings})
add_dependencies(lm_local lockmark_session)
lockmark_test_library(lm_local_testing SOURCES testing/test_support.cpp USES lm_local)
lockmark_test(local_unit_test
  SOURCES topology_test.cpp probe_test.cpp ports_test.cpp record_test.cpp process_test.cpp
    server_settings_test.cpp shell_test.cpp versions_test.cpp
  USES lm_local LABELS unit)
lockmark_test(local_server_test
  SOURCES cluster_test.cpp failure_test.cpp registry_test.cpp
    ../../drivers/etcd/local/etcd_test.cpp ../../drivers/zookeeper/local/zookeeper_test.cpp
  USES lm_local_testing LABELS extended)
lockmark_test(local_fail_over_test SOURCES fail_over_test.cpp
  USES lm_local LABELS extended)
lockmark_test(local_audit_support_test SOURCES leader_crash_test.cpp state_counts_test.cpp
  USES lm_local LABELS extended)
