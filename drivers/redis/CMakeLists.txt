find_package(OpenSSL REQUIRED)

lockmark_library(lm_redis OPTIMIZE O2
  SOURCES protocol/key_names.cpp connection/connection_cluster.cpp connection/connection_pool.cpp
    protocol/cluster_map.cpp protocol/script.cpp connection/subscription.cpp
    connection/topology_cache.cpp connection/wall_clock.cpp locks/watchdog.cpp locks/setnx.cpp
    locks/getset.cpp locks/owner_lock.cpp locks/lua_reentrant.cpp locks/redlock.cpp
    locks/redisson_session.cpp locks/redisson.cpp locks/redisson_fair.cpp
    locks/redisson_read_write.cpp locks/redisson_multi.cpp
  HOT_SOURCES connection/connection.cpp connection/link.cpp connection/multiplexer.cpp
    protocol/resp.cpp protocol/replies.cpp
  COLD_SOURCES admin.cpp connection/dialer.cpp connection/sentinel_watch.cpp connection/target.cpp
    inspection/delete_keys.cpp inspection/deployment_check.cpp
    inspection/inspector.cpp inspection/latency_causes.cpp inspection/preflight.cpp
    inspection/primary_poll.cpp inspection/server_census.cpp inspection/server_identity.cpp
    locks/lock_driver.cpp locks/permissions.cpp
  USES lm_async lm_tls lm_config fmt::fmt OpenSSL::Crypto)

lockmark_test(redis_unit_test
  SOURCES protocol/answer_shape_test.cpp connection/connection_test.cpp locks/majority_test.cpp
    names_test.cpp protocol/key_names_test.cpp connection/opening_test.cpp
    inspection/preflight_test.cpp protocol/push_test.cpp protocol/resp_test.cpp
    inspection/server_identity_test.cpp connection/target_test.cpp connection/topology_test.cpp
    locks/watchdog_test.cpp inspection/latency_causes_test.cpp
  USES lm_redis LABELS unit)
# The servers, which answer wrongly, are threads of the test itself.
lockmark_test(redis_answers_test
  SOURCES redis_answers_test.cpp redis_deadlines_test.cpp redis_commands_test.cpp
    redis_slots_test.cpp
  USES lm_redis LABELS server)
lockmark_benchmark(redis_resp_bench SOURCES protocol/resp_bench.cpp USES lm_redis)

lockmark_test(redis_server_test SOURCES redis_server_test.cpp
  USES lm_redis lm_local LABELS server)
lockmark_test(redis_locks_test
  SOURCES locks/broken_locks_test.cpp redis_cost_test.cpp redis_places_test.cpp
    inspection/redis_preflight_test.cpp locks/redisson_test.cpp
  USES lm_redis lm_local lm_conformance LABELS server versions_redis)
# The suite on each topology; for races, one is as good as all.
foreach(topology IN ITEMS redis redis-sentinel redis-cluster redis-clusters redis-independent)
  string(REPLACE - _ name ${topology})
  set(labels extended versions_redis)
  if(topology STREQUAL redis)
    set(labels smoke threaded versions_redis)
  endif()
  lockmark_test(${name}_conformance_test SOURCES redis_conformance_test.cpp
    USES lm_redis lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}")
endforeach()
lockmark_test(redis_failover_test SOURCES redis_failover_test.cpp
  USES lm_redis lm_local LABELS extended)
lockmark_test(redis_topologies_test SOURCES redis_topologies_test.cpp
  USES lm_redis lm_local LABELS extended)

lockmark_fuzz(resp_fuzz SOURCES protocol/resp_fuzz.cpp protocol/resp.cpp LONGEST 256)
lockmark_fuzz(key_names_fuzz SOURCES protocol/key_names_fuzz.cpp protocol/key_names.cpp LONGEST 256)
lockmark_fuzz(push_fuzz SOURCES protocol/push_fuzz.cpp protocol/replies.cpp protocol/resp.cpp USES
    fmt::fmt LONGEST 256)
lockmark_fuzz(server_identity_fuzz
  SOURCES inspection/server_identity_fuzz.cpp inspection/server_identity.cpp protocol/replies.cpp
    protocol/resp.cpp USES fmt::fmt)
lockmark_fuzz(latency_causes_fuzz
  SOURCES inspection/latency_causes_fuzz.cpp inspection/latency_causes.cpp protocol/replies.cpp
    protocol/resp.cpp USES lm_async lm_base fmt::fmt)
lockmark_fuzz(cluster_map_fuzz SOURCES protocol/cluster_map_fuzz.cpp protocol/cluster_map.cpp
    protocol/resp.cpp)
