# How does the lock perform with one key per order or user? Requests arrive at random, and each
# locks one of a million keys for 5 ms on average. `lockmark capacity many_keys` finds the highest
# rate that meets your latency objective. Use `--keys unique` for keys that never repeat.
load:
  loop: poisson
  rate: 500/s
  instances: 4
  clients: 16  # in your own job, omit this to get as many as the rate needs
keys: uniform(1000000)
hold: exponential(5ms)
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  duration: 5s
  at_most: 12s
