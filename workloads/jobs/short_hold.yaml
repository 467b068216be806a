# How fast does one key change hands if the work is short? 16 clients share one key and hold it for
# 0.1 ms, so the lock limits the throughput rather than the hold time. `lockmark table --preset
# topologies` runs this job on each cluster mode.
load:
  loop: closed
  instances: 4
  clients: 4
  think: exponential(2ms)
keys: one
hold: 100us
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  samples: 10000
  duration: 5s
  at_most: 15s
