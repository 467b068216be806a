# In this job, 24 clients compete for one key. See workloads/jobs for more examples.
load:
  loop: closed
  instances: 6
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
  at_most: 30s
