find_library(NGHTTP2 nghttp2 REQUIRED)
find_path(NGHTTP2_INCLUDE nghttp2/nghttp2.h REQUIRED)
# Not its lite library: gRPC, of harness/engine/agents, brings the whole one, and one program must
# not have both.
find_library(PROTOBUF protobuf REQUIRED)
find_program(PROTOC protoc REQUIRED)

# Generated code is compiled by itself, without the project's warnings.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
add_custom_command(OUTPUT ${generated}/etcd.pb.cc ${generated}/etcd.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND ${PROTOC} --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated} etcd.proto
  DEPENDS etcd.proto VERBATIM)
add_library(lm_etcd_wire STATIC ${generated}/etcd.pb.cc)
set_target_properties(lm_etcd_wire PROPERTIES UNITY_BUILD OFF)
target_include_directories(lm_etcd_wire SYSTEM PUBLIC ${generated})
target_link_libraries(lm_etcd_wire PUBLIC ${PROTOBUF} Threads::Threads)

# Without sockets: bytes in, values out.
lockmark_library(lm_etcd_protocol OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES connection/grpc_frames.cpp connection/grpc_session.cpp connection/messages.cpp
    connection/status.cpp
  USES fmt::fmt lm_base lm_etcd_wire ${NGHTTP2})
target_include_directories(lm_etcd_protocol PUBLIC ${NGHTTP2_INCLUDE})
lockmark_library(lm_etcd OPTIMIZE O2 ALSO_IN_DEBUG
  SOURCES connection/channel.cpp connection/channel_calls.cpp connection/leases.cpp
    connection/watches.cpp locks/lock_session.cpp locks/mutex.cpp locks/lock_service.cpp
    locks/rw.cpp
  COLD_SOURCES admin.cpp connection/channel_login.cpp connection/required_call.cpp
    connection/servers.cpp inspection/keyspace.cpp inspection/member_monitor.cpp
    inspection/metrics_page.cpp inspection/preflight.cpp inspection/quota.cpp
    locks/driver.cpp
  USES lm_cluster_watch lm_etcd_protocol lm_async lm_tls lm_config)

# Servers for tests: in memory, and behind sockets.
lockmark_test_library(lm_etcd_fake SOURCES testing/fake_peer.cpp testing/fake_server.cpp
  USES lm_etcd_protocol Threads::Threads)
lockmark_test(etcd_unit_test
  SOURCES connection/grpc_frames_test.cpp connection/grpc_session_test.cpp
    connection/messages_test.cpp inspection/metrics_page_test.cpp inspection/keyspace_test.cpp
    inspection/preflight_test.cpp inspection/quota_test.cpp connection/servers_test.cpp
    connection/status_test.cpp
  USES lm_etcd lm_etcd_fake LABELS unit)
# No server that is a real one, but sockets and real time.
lockmark_test(etcd_hostile_test SOURCES connection/hostile_test.cpp connection/recovery_test.cpp
  USES lm_etcd lm_etcd_fake LABELS unit)
lockmark_test(etcd_server_test SOURCES server_test.cpp
  USES lm_etcd lm_local lm_conformance LABELS server)
lockmark_test(etcd_access_test SOURCES access_test.cpp
  USES lm_etcd lm_local LABELS server)
lockmark_test(etcd_cluster_test SOURCES cluster_test.cpp
  USES lm_etcd lm_local LABELS extended)

# The suite on each topology; for races, one is as good as all.
foreach(topology IN ITEMS etcd etcd-3 etcd-5 etcd-tls)
  string(REPLACE - _ name ${topology})
  set(labels extended)
  if(topology STREQUAL etcd)
    set(labels smoke threaded)
  endif()
  if(NOT topology STREQUAL etcd-5)
    list(APPEND labels versions_etcd)
  endif()
  lockmark_test(${name}_conformance_test SOURCES conformance_test.cpp
    USES lm_etcd lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}")
endforeach()

lockmark_fuzz(grpc_frames_fuzz SOURCES connection/grpc_frames_fuzz.cpp connection/grpc_frames.cpp
    USES fmt::fmt
  LONGEST 128)
lockmark_fuzz(grpc_session_fuzz SOURCES connection/grpc_session_fuzz.cpp FUZZES lm_etcd_protocol
    LONGEST 512)
lockmark_fuzz(messages_fuzz SOURCES connection/messages_fuzz.cpp FUZZES lm_etcd_protocol LONGEST
    256)
lockmark_fuzz(metrics_page_fuzz SOURCES inspection/metrics_page_fuzz.cpp FUZZES lm_etcd LONGEST 256)
