# How much does a rare long job delay short ones? Checkouts hold one of four keys for 2 ms, and one
# attempt in fifty is a batch job that holds two of them for 150 ms. The report shows each
# operation. Use --set operations.batch.key_set=batch to give the batch job its own keys.
load:
  loop: poisson
  rate: 200/s
  instances: 4
  clients: 4  # in your own job, omit this to get as many as the rate needs
keys: uniform(4)
operations:
  checkout: {weight: 49, hold: 2ms, wait: 1s}
  batch: {weight: 1, hold: 150ms, wait: 5s, keys_per_attempt: 2}
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  duration: 8s
  at_most: 12s
