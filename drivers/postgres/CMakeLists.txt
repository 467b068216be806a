pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)

lockmark_library(lm_postgres OPTIMIZE O2
  SOURCES sampler.cpp
          servers.cpp answer.cpp wire_bytes.cpp connection.cpp login.cpp errors.cpp tables.cpp
          route.cpp connector.cpp lock_session.cpp bound_session.cpp lock_driver.cpp preflight.cpp
          advisory.cpp for_update.cpp lease_row.cpp unique_key.cpp
          login_parameters.cpp settings.cpp control_connection.cpp server_facts.cpp
          proxy_checks.cpp cleanup.cpp admin.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::libpq)
# <linux/tcp.h> and <netinet/tcp.h> exclude each other.
set_source_files_properties(wire_bytes.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
lockmark_test(postgres_test
  SOURCES servers_test.cpp tables_test.cpp errors_test.cpp options_test.cpp ../sql/options_test.cpp
  USES lm_postgres LABELS unit)
target_link_libraries(lm_postgres PUBLIC lm_cluster_watch)
set(fake_server testing/fake_server.cpp ../sql/testing/scripted_server.cpp)
# No real server, but sockets and real time.
lockmark_test(postgres_hostile_test
  SOURCES hostile_test.cpp ${fake_server} USES lm_postgres LABELS unit)
lockmark_test(postgres_server_test
  SOURCES server_fixture_test.cpp server_test.cpp first_contact_test.cpp locks_test.cpp
    ../sql/testing/scripted_server.cpp preflight_test.cpp recovery_test.cpp
  USES lm_postgres lm_local LABELS server)
lockmark_test(postgres_tls_test SOURCES tls_test.cpp
  USES lm_postgres lm_local lm_conformance LABELS server)
lockmark_test(local_postgres_test
  SOURCES local/postgres_test.cpp USES lm_local_testing LABELS extended)
lockmark_test(postgres_failover_test
  SOURCES failover_test.cpp USES lm_postgres lm_local LABELS extended)
lockmark_test(postgres_pooler_test
  SOURCES pooler_test.cpp USES lm_postgres lm_local lm_conformance LABELS server)
# The suite on each topology, one after the other, because they all wait for the disk and the
# suite's deadlines are short.
foreach(topology IN ITEMS postgres postgres-replicated postgres-pgbouncer)
  string(REPLACE "-" "_" name ${topology})
  set(tier extended)
  if(topology STREQUAL postgres)
    set(tier server)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_postgres lm_local lm_conformance LABELS ${tier} versions_postgres
    DEFINES LOCKMARK_TOPOLOGY="${topology}" RESOURCE_LOCK postgres_conformance)
endforeach()

lockmark_fuzz(reply_fuzz
  SOURCES reply_fuzz.cpp ${fake_server} connection.cpp login.cpp answer.cpp errors.cpp
    servers.cpp wire_bytes.cpp login_parameters.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::libpq LONGEST 256)
lockmark_fuzz(postgres_names_fuzz SOURCES postgres_names_fuzz.cpp tables.cpp servers.cpp
    login_parameters.cpp answer.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::libpq LONGEST 128)
