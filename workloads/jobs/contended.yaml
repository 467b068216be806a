# How does the lock perform under contention? 16 clients in 4 application instances share one
# key. Each client holds the key for 5 ms and then thinks for 20 ms on average. The owner
# changes at nearly every grant, so the job measures hand-off time, fairness, and how many
# attempts time out after 1 s.
#
# All polling locks retry after a random delay of 1 to 20 ms.
load:
  loop: closed
  instances: 4
  clients: 4
  think: exponential(20ms)
keys: one
hold: 5ms
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  samples: 1000
  duration: 5s
  at_most: 15s
