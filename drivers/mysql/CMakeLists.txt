# The client library: MariaDB Connector/C (Debian's default-libmysqlclient-dev), or MySQL's own.
if(LOCKMARK_MYSQL_CLIENT STREQUAL mariadb)
  pkg_check_modules(mysql_client REQUIRED IMPORTED_TARGET libmariadb)
  set(client client.cpp client_mariadb.cpp library_version.cpp limits.cpp tls_mariadb.cpp)
elseif(LOCKMARK_MYSQL_CLIENT STREQUAL mysql)
  pkg_check_modules(mysql_client REQUIRED IMPORTED_TARGET mysqlclient)
  set(client client.cpp client_mysql.cpp library_version.cpp socket_bytes.cpp)
  set_source_files_properties(socket_bytes.cpp PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
else()
  message(FATAL_ERROR
    "LOCKMARK_MYSQL_CLIENT is '${LOCKMARK_MYSQL_CLIENT}'; expected mariadb or mysql")
endif()

lockmark_library(lm_mysql OPTIMIZE O2
  SOURCES sampler.cpp servers.cpp route.cpp answer.cpp ${client} connection.cpp
          errors.cpp tables.cpp connector.cpp killer.cpp
          table_session.cpp bound_session.cpp table_driver.cpp preflight.cpp
          settings.cpp inspector.cpp survey.cpp privileges.cpp table_lifecycle.cpp quotas.cpp
          admin.cpp shedlock_sql.cpp
          for_update.cpp get_lock.cpp optimistic.cpp shedlock.cpp unique_key.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::mysql_client)
lockmark_test(mysql_test
  SOURCES servers_test.cpp tables_test.cpp errors_test.cpp shedlock_sql_test.cpp options_test.cpp
    library_version_test.cpp ../sql/options_test.cpp
  USES lm_mysql LABELS unit)
target_link_libraries(lm_mysql PUBLIC lm_cluster_watch)
set(fake_server testing/fake_server.cpp ../sql/testing/scripted_server.cpp)
# No real server, but sockets and real time. It holds the client library to limits.hpp, to which
# MySQL's own cannot be held.
if(LOCKMARK_MYSQL_CLIENT STREQUAL mariadb)
  lockmark_test(mysql_hostile_test
    SOURCES hostile_test.cpp proxy_test.cpp ${fake_server} USES lm_mysql LABELS unit)
endif()
lockmark_test(mysql_server_test
  SOURCES server_fixture_test.cpp server_test.cpp first_contact_test.cpp locks_test.cpp
    ../sql/testing/scripted_server.cpp preflight_test.cpp crowd_test.cpp
  USES lm_mysql lm_local LABELS server)
lockmark_test(mysql_tls_test SOURCES tls_test.cpp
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
    set(labels server versions_mysql)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_mysql lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}" RESOURCE_LOCK mysql_conformance)
endforeach()

lockmark_fuzz(answer_fuzz SOURCES answer_fuzz.cpp answer.cpp servers.cpp
  USES lm_tls lm_config fmt::fmt LONGEST 64)
lockmark_fuzz(result_fuzz
  SOURCES result_fuzz.cpp ${fake_server}
    connection.cpp answer.cpp errors.cpp ${client} servers.cpp
  USES lm_tls lm_config fmt::fmt PkgConfig::mysql_client LONGEST 256)
