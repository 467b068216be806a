# How many requests per second can one key sustain? Requests arrive at random and hold the same
# key for 5 ms on average. `lockmark capacity hot_lock` finds the highest rate that meets your
# latency objective. `lockmark run hot_lock` measures wait times at 100 requests per second.
load:
  loop: poisson
  rate: 100/s
  instances: 4
  clients: 16  # in your own job, omit this to get as many as the rate needs
keys: one
hold: exponential(5ms)
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  samples: 500
  duration: 5s
  at_most: 12s
