find_package(OpenSSL REQUIRED)

lockmark_library(lm_redis OPTIMIZE O2
  SOURCES
    admin.cpp delete_keys.cpp inspector.cpp key_names.cpp permissions.cpp
    lock_driver.cpp preflight.cpp target.cpp
    deployment_check.cpp dialer.cpp independence.cpp primary_poll.cpp server_census.cpp
    server_identity.cpp
    connection.cpp connection_cluster.cpp connection_pool.cpp cluster_map.cpp link.cpp
    multiplexer.cpp sentinel_watch.cpp
    resp.cpp replies.cpp script.cpp subscription.cpp topology_cache.cpp
    wall_clock.cpp watchdog.cpp
    setnx.cpp getset.cpp owner_lock.cpp lua_reentrant.cpp redlock.cpp
    redisson_session.cpp redisson.cpp redisson_fair.cpp redisson_read_write.cpp redisson_multi.cpp
  USES lm_async lm_tls lm_config fmt::fmt OpenSSL::Crypto)

lockmark_test(redis_unit_test
  SOURCES answer_shape_test.cpp connection_test.cpp majority_test.cpp names_test.cpp
    key_names_test.cpp opening_test.cpp preflight_test.cpp push_test.cpp resp_test.cpp
    server_identity_test.cpp target_test.cpp topology_test.cpp watchdog_test.cpp
  USES lm_redis LABELS unit)
# The servers, which answer wrongly, are threads of the test itself.
lockmark_test(redis_answers_test
  SOURCES redis_answers_test.cpp redis_deadlines_test.cpp redis_commands_test.cpp
    redis_slots_test.cpp
  USES lm_redis LABELS server)
lockmark_benchmark(redis_resp_bench SOURCES resp_bench.cpp USES lm_redis)

lockmark_test(redis_server_test SOURCES redis_server_test.cpp
  USES lm_redis lm_local LABELS server)
lockmark_test(redis_locks_test
  SOURCES broken_locks_test.cpp redis_cost_test.cpp redis_places_test.cpp redis_preflight_test.cpp
    redisson_test.cpp
  USES lm_redis lm_local lm_conformance LABELS server versions_redis)
# The suite on each topology; for races, one is as good as all.
foreach(topology IN ITEMS redis redis-sentinel redis-cluster redis-clusters redis-independent)
  string(REPLACE - _ name ${topology})
  set(labels extended versions_redis)
  if(topology STREQUAL redis)
    set(labels server threaded versions_redis)
  endif()
  lockmark_test(${name}_conformance_test SOURCES redis_conformance_test.cpp
    USES lm_redis lm_local lm_conformance LABELS ${labels}
    DEFINES LOCKMARK_TOPOLOGY="${topology}")
endforeach()
lockmark_test(redis_failover_test SOURCES redis_failover_test.cpp
  USES lm_redis lm_local LABELS extended)
lockmark_test(redis_topologies_test SOURCES redis_topologies_test.cpp
  USES lm_redis lm_local LABELS extended)

lockmark_fuzz(resp_fuzz SOURCES resp_fuzz.cpp resp.cpp LONGEST 256)
lockmark_fuzz(key_names_fuzz SOURCES key_names_fuzz.cpp key_names.cpp LONGEST 256)
lockmark_fuzz(push_fuzz SOURCES push_fuzz.cpp replies.cpp resp.cpp USES fmt::fmt LONGEST 256)
lockmark_fuzz(server_identity_fuzz
  SOURCES server_identity_fuzz.cpp server_identity.cpp replies.cpp resp.cpp USES fmt::fmt)
lockmark_fuzz(cluster_map_fuzz SOURCES cluster_map_fuzz.cpp cluster_map.cpp resp.cpp)
