# How does the lock perform without contention? Each of 16 clients uses a different key, so no
# client waits for another. The job measures round-trip latency and server throughput. It does
# not test mutual exclusion.
load:
  loop: closed
  instances: 4
  clients: 4
keys: own
hold: 0s
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  samples: 2000
  duration: 5s
  at_most: 15s
