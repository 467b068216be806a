end_to_end_test(load_cli_test SOURCES bottleneck_test.cpp replay_test.cpp LABELS server)
end_to_end_test(many_keys_cli_test SOURCES many_keys_test.cpp LABELS extended)

lockmark_benchmark(cycle_bench SOURCES cycle_bench.cpp USES lm_runner lm_local)
lockmark_test(cycle_cost_test SOURCES cycle_cost_test.cpp USES lm_runner lm_local
  LABELS server)
foreach(call IN ITEMS epoll_ctl epoll_wait poll read recv recvfrom recvmsg send sendmsg sendto
    timerfd_settime write)
  target_link_options(cycle_cost_test PRIVATE -Wl,--wrap=${call})
endforeach()
