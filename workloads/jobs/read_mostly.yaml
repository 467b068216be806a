# How does a read-write lock perform when most requests are reads? 16 clients share one key,
# with a hold time of 5 ms, and 90 % of the attempts request the read lock. The job needs a
# read-write lock, which you select by the name of its write lock. Any overlap between a writer
# and another holder is a violation.
load:
  loop: closed
  instances: 4
  clients: 4
  think: exponential(20ms)
keys: one
read_share: 0.9
hold: 5ms
wait: 1s
lease: 30s
warmup: 1s
stop:
  samples: 1000
  duration: 5s
  at_most: 15s
