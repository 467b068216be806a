# How long do one acquire and one release take? A single client uses a single key without
# contention. The result is the lowest latency that the lock can reach on this server.
load:
  loop: closed
  instances: 1
  clients: 1
keys: one
hold: 0s
warmup: 500ms
stop:
  samples: 1000
  duration: 3s
  at_most: 10s
