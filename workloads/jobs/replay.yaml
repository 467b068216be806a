# How does the lock handle recorded traffic? This is the default job for `--trace FILE`, which
# supplies the arrival times, keys and hold times. The rate, keys and length below apply only
# without a trace, and the hold time applies to rows that have none.
load:
  loop: poisson
  rate: 100/s
  instances: 4
  clients: 16  # in your own job, omit this to get as many as the rate needs
keys: uniform(100)
hold: 1ms
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 0s
stop:
  duration: 5s
  at_most: 12s
