# How expensive is reentrant locking? Each holder acquires its lock three times and then
# releases it three times. A lock that keeps the count in the client contacts the server only
# for the outermost pair. A lock that keeps the count on the server contacts it every time.
# Non-reentrant locks are rejected before the run starts.
load:
  loop: closed
  instances: 4
  clients: 2
keys: one
reentrancy: 3
hold: 1ms
wait: 1s
lease: 30s
warmup: 1s
stop:
  samples: 1000
  duration: 5s
  at_most: 12s
