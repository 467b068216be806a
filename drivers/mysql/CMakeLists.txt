# The client library: MariaDB Connector/C (Debian's default-libmysqlclient-dev), or MySQL's own.
if(LOCKMARK_MYSQL_CLIENT STREQUAL mariadb)
  pkg_check_modules(mysql_client REQUIRED IMPORTED_TARGET libmariadb)
  set(client connection/client.cpp connection/client_mariadb.cpp connection/library_version.cpp
    connection/limits.cpp connection/tls_mariadb.cpp connection/tls_offer.cpp)
elseif(LOCKMARK_MYSQL_CLIENT STREQUAL mysql)
  pkg_check_modules(mysql_client REQUIRED IMPORTED_TARGET mysqlclient)
  set(client connection/client.cpp connection/client_mysql.cpp connection/library_version.cpp)
else()
  message(FATAL_ERROR
    "LOCKMARK_MYSQL_CLIENT is '${LOCKMARK_MYSQL_CLIENT}'; expected mariadb or mysql")
endif()

lockmark_library(lm_mysql OPTIMIZE O2
  SOURCES connection/answer.cpp ${client} connection/connection.cpp connection/errors.cpp
    connection/tables.cpp connection/killer.cpp connection/write_path.cpp connection/wait_limits.cpp
    locks/table_session.cpp locks/shedlock_sql.cpp locks/for_update.cpp locks/stock.cpp
    locks/get_lock.cpp locks/optimistic.cpp locks/shedlock.cpp locks/unique_key.cpp
  COLD_SOURCES admin.cpp connection/route.cpp connection/servers.cpp connection/settings.cpp
    inspection/group.cpp inspection/inspector.cpp inspection/quotas.cpp inspection/sampler.cpp
    inspection/server_facts.cpp inspection/survey.cpp inspection/table_lifecycle.cpp
    locks/preflight.cpp locks/table_driver.cpp
  USES lm_sql lm_tls lm_config fmt::fmt PkgConfig::mysql_client)
lockmark_test(mysql_test
  SOURCES connection/servers_test.cpp connection/tables_test.cpp connection/errors_test.cpp
    locks/shedlock_sql_test.cpp locks/options_test.cpp connection/library_version_test.cpp
  USES lm_mysql LABELS unit)
target_link_libraries(lm_mysql PUBLIC lm_cluster_watch)
set(fake_server testing/fake_server.cpp ../sql/testing/scripted_server.cpp)
# No real server, but sockets and real time. It holds the client library to limits.hpp, to which
# MySQL's own cannot be held.
if(LOCKMARK_MYSQL_CLIENT STREQUAL mariadb)
  lockmark_test(mysql_hostile_test
    SOURCES connection/hostile_test.cpp connection/proxy_test.cpp connection/tls_offer_test.cpp
      ${fake_server} USES lm_mysql
    LABELS unit)
endif()
lockmark_test(mysql_server_test
  SOURCES server_fixture_test.cpp server_test.cpp first_contact_test.cpp locks/locks_test.cpp
    ../sql/testing/scripted_server.cpp locks/preflight_test.cpp crowd_test.cpp
  USES lm_mysql lm_local LABELS server)
lockmark_test(mysql_tls_test SOURCES connection/tls_test.cpp
  USES lm_mysql lm_local lm_conformance LABELS server)
lockmark_test(local_mariadb_test
  SOURCES local/mariadb_test.cpp USES lm_local_testing LABELS extended)
lockmark_test(mysql_failover_test
  SOURCES failover_test.cpp USES lm_mysql lm_local LABELS extended)
# The suite on each topology, one after the other, because they all wait for the disk and the
# suite's deadlines are short.
foreach(topology IN ITEMS mysql mysql-replicated mysql-galera)
  string(REPLACE "-" "_" name ${topology})
  set(labels extended)
  if(topology STREQUAL mysql)
    set(labels smoke versions_mysql)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_mysql lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}" RESOURCE_LOCK mysql_conformance)
endforeach()
# The topologies above run MariaDB. This one is MySQL itself.
lockmark_test(oracle_mysql_conformance_test SOURCES conformance_test.cpp
  USES lm_mysql lm_local lm_conformance LABELS server
  DEFINES LOCKMARK_TOPOLOGY="mysql@9.6" RESOURCE_LOCK mysql_conformance)

lockmark_fuzz(answer_fuzz SOURCES connection/answer_fuzz.cpp connection/answer.cpp
    connection/servers.cpp
  USES lm_tls lm_config fmt::fmt LONGEST 64)
lockmark_fuzz(result_fuzz
  SOURCES connection/result_fuzz.cpp ${fake_server} connection/connection.cpp connection/answer.cpp
    connection/errors.cpp ${client} connection/servers.cpp
  USES lm_sql lm_tls lm_config fmt::fmt PkgConfig::mysql_client LONGEST 256)
