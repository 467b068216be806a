# Do a few hot keys slow down the other keys? Ten of the 1000 keys receive 90 % of the attempts.
# Clients queue for those keys, but the remaining keys should be unaffected.
load:
  loop: closed
  instances: 4
  clients: 8
  think: exponential(5ms)
keys: hotspot(1000, 0.01, 0.9)
hold: exponential(2ms)
wait: 1s
lease: 30s
warmup: 1s
stop:
  samples: 1000
  duration: 5s
  at_most: 12s
