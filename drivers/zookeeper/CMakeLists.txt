find_library(ZOOKEEPER_ST zookeeper_st REQUIRED)
find_path(ZOOKEEPER_INCLUDE zookeeper/zookeeper.h REQUIRED)
find_library(SASL2 sasl2 REQUIRED)
find_path(SASL2_INCLUDE sasl/sasl.h REQUIRED)
lockmark_library(lm_zookeeper OPTIMIZE O2
  SOURCES connection/paths.cpp connection/frames.cpp connection/handle.cpp
    connection/handle_requests.cpp connection/session_socket.cpp locks/nodes.cpp
    locks/node_session.cpp locks/parents.cpp connection/relay.cpp
    connection/connection_failure.cpp connection/sockets.cpp locks/persistent.cpp
    locks/ephemeral.cpp locks/sequential.cpp locks/semaphore.cpp locks/multi.cpp
  COLD_SOURCES admin.cpp connection/dialer.cpp connection/four_letter.cpp
    connection/sasl_client.cpp connection/servers.cpp connection/tree.cpp
    inspection/control_session.cpp inspection/inspect.cpp inspection/preflight.cpp
    inspection/quota.cpp inspection/sampler.cpp inspection/statistics.cpp locks/driver.cpp
  USES lm_async lm_tls lm_config fmt::fmt ${ZOOKEEPER_ST} ${SASL2})
# <linux/tcp.h> and <netinet/tcp.h> exclude each other.
set_source_files_properties(connection/session_socket.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(lm_zookeeper PUBLIC ${ZOOKEEPER_INCLUDE} ${SASL2_INCLUDE})
target_link_libraries(lm_zookeeper PUBLIC lm_cluster_watch)
lockmark_test(zookeeper_unit_test
  SOURCES connection/frames_test.cpp connection/paths_test.cpp connection/servers_test.cpp
    connection/session_socket_test.cpp inspection/preflight_test.cpp inspection/quota_test.cpp
    inspection/statistics_test.cpp
  USES lm_zookeeper LABELS unit)
# No server that is a real one, but sockets and real time.
lockmark_test(zookeeper_hostile_test SOURCES connection/hostile_test.cpp USES lm_zookeeper LABELS
    unit)
lockmark_test(zookeeper_server_test
  SOURCES server_test.cpp prepare_test.cpp connection/handle_test.cpp locks/locks_test.cpp
    access_test.cpp many_sessions_test.cpp
  USES lm_zookeeper lm_local lm_conformance LABELS server)

lockmark_test(zookeeper_ensemble_test SOURCES ensemble_test.cpp
  USES lm_zookeeper lm_local LABELS extended)

# The suite on each topology; for races, one is as good as all.
foreach(topology IN ITEMS zookeeper zookeeper-3 zookeeper-5)
  string(REPLACE - _ name ${topology})
  set(labels extended)
  if(topology STREQUAL zookeeper)
    set(labels smoke threaded)
  endif()
  if(NOT topology STREQUAL zookeeper-5)
    list(APPEND labels versions_zookeeper)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_zookeeper lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}")
endforeach()
lockmark_fuzz(paths_fuzz SOURCES connection/paths_fuzz.cpp connection/paths.cpp USES fmt::fmt)
lockmark_fuzz(zookeeper_quota_fuzz SOURCES inspection/zookeeper_quota_fuzz.cpp inspection/quota.cpp
    USES fmt::fmt)
lockmark_fuzz(statistics_fuzz SOURCES inspection/statistics_fuzz.cpp inspection/statistics.cpp
  USES lm_async lm_base fmt::fmt)
lockmark_fuzz(frames_fuzz SOURCES connection/frames_fuzz.cpp connection/frames.cpp USES fmt::fmt
    LONGEST 128)
