# What is the highest throughput on many keys? 64 clients acquire and release random keys out of
# 10,000 as fast as they can, so they rarely wait for each other. This job saturates a small
# server.
load:
  loop: closed
  instances: 4
  clients: 16
keys: uniform(10000)
hold: 0s
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  samples: 2000
  duration: 5s
  at_most: 15s
