find_library(ZOOKEEPER_ST zookeeper_st REQUIRED)
find_path(ZOOKEEPER_INCLUDE zookeeper/zookeeper.h REQUIRED)
find_library(SASL2 sasl2 REQUIRED)
find_path(SASL2_INCLUDE sasl/sasl.h REQUIRED)
lockmark_library(lm_zookeeper OPTIMIZE O2
  SOURCES paths.cpp servers.cpp frames.cpp handle.cpp handle_requests.cpp
    session_socket.cpp four_letter.cpp nodes.cpp node_session.cpp parents.cpp tree.cpp
    dialer.cpp relay.cpp relay_cost.cpp sasl_client.cpp server_stream.cpp sockets.cpp
    quota.cpp control_session.cpp inspect.cpp admin.cpp sampler.cpp
    preflight.cpp driver.cpp persistent.cpp ephemeral.cpp sequential.cpp semaphore.cpp multi.cpp
  USES lm_async lm_tls lm_config fmt::fmt ${ZOOKEEPER_ST} ${SASL2})
# <linux/tcp.h> and <netinet/tcp.h> exclude each other.
set_source_files_properties(session_socket.cpp PROPERTIES
  SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(lm_zookeeper PRIVATE ${ZOOKEEPER_INCLUDE} ${SASL2_INCLUDE})
target_link_libraries(lm_zookeeper PUBLIC lm_cluster_watch)
lockmark_test(zookeeper_unit_test
  SOURCES frames_test.cpp paths_test.cpp servers_test.cpp preflight_test.cpp quota_test.cpp
  USES lm_zookeeper LABELS unit)
# No server that is a real one, but sockets and real time.
lockmark_test(zookeeper_hostile_test SOURCES hostile_test.cpp USES lm_zookeeper LABELS unit)
lockmark_test(zookeeper_server_test
  SOURCES server_test.cpp prepare_test.cpp handle_test.cpp locks_test.cpp access_test.cpp
    many_sessions_test.cpp
  USES lm_zookeeper lm_local lm_conformance LABELS server)

lockmark_test(zookeeper_ensemble_test SOURCES ensemble_test.cpp
  USES lm_zookeeper lm_local LABELS extended)

# The suite on each topology; for races, one is as good as all.
foreach(topology IN ITEMS zookeeper zookeeper-3 zookeeper-5)
  string(REPLACE - _ name ${topology})
  set(labels extended)
  if(topology STREQUAL zookeeper)
    set(labels server threaded)
  endif()
  if(NOT topology STREQUAL zookeeper-5)
    list(APPEND labels versions_zookeeper)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_zookeeper lm_local lm_conformance LABELS ${labels} LONG
    DEFINES LOCKMARK_TOPOLOGY="${topology}")
endforeach()
lockmark_fuzz(paths_fuzz SOURCES paths_fuzz.cpp paths.cpp USES fmt::fmt)
lockmark_fuzz(zookeeper_quota_fuzz SOURCES zookeeper_quota_fuzz.cpp quota.cpp USES fmt::fmt)
lockmark_fuzz(frames_fuzz SOURCES frames_fuzz.cpp frames.cpp USES fmt::fmt LONGEST 128)
