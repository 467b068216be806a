pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)

lockmark_library(lm_postgres OPTIMIZE O2
  SOURCES connection/answer.cpp connection/connection.cpp connection/errors.cpp
    connection/tables.cpp locks/lock_session.cpp locks/bound_session.cpp locks/advisory.cpp
    locks/for_update.cpp locks/stock.cpp locks/lease_row.cpp locks/unique_key.cpp
  COLD_SOURCES admin.cpp connection/control_connection.cpp connection/login.cpp
    connection/login_parameters.cpp connection/route.cpp connection/servers.cpp
    connection/settings.cpp inspection/cleanup.cpp inspection/preflight.cpp inspection/sampler.cpp
    inspection/server_facts.cpp locks/lock_driver.cpp
  USES lm_sql lm_tls lm_config fmt::fmt PkgConfig::libpq)
lockmark_test(postgres_test
  SOURCES connection/servers_test.cpp connection/tables_test.cpp connection/errors_test.cpp
    locks/options_test.cpp
  USES lm_postgres LABELS unit)
target_link_libraries(lm_postgres PUBLIC lm_cluster_watch)
set(fake_server testing/fake_server.cpp ../sql/testing/scripted_server.cpp)
# No real server, but sockets and real time.
lockmark_test(postgres_hostile_test
  SOURCES connection/hostile_test.cpp ${fake_server} USES lm_postgres LABELS unit)
lockmark_test(postgres_server_test
  SOURCES server_fixture_test.cpp server_test.cpp first_contact_test.cpp locks/locks_test.cpp
    ../sql/testing/scripted_server.cpp inspection/preflight_test.cpp recovery_test.cpp
  USES lm_postgres lm_local LABELS server)
lockmark_test(postgres_tls_test SOURCES connection/tls_test.cpp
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
    set(tier smoke)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_postgres lm_local lm_conformance LABELS ${tier} versions_postgres
    DEFINES LOCKMARK_TOPOLOGY="${topology}" RESOURCE_LOCK postgres_conformance)
endforeach()

lockmark_fuzz(reply_fuzz
  SOURCES connection/reply_fuzz.cpp ${fake_server} connection/connection.cpp connection/login.cpp
    connection/answer.cpp connection/errors.cpp connection/servers.cpp
    connection/login_parameters.cpp
  USES lm_sql lm_tls lm_config fmt::fmt PkgConfig::libpq LONGEST 256)
lockmark_fuzz(postgres_names_fuzz SOURCES connection/postgres_names_fuzz.cpp connection/tables.cpp
    connection/servers.cpp ../sql/tables.cpp
    connection/login_parameters.cpp connection/answer.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::libpq LONGEST 128)
