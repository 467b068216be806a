# Do clients that lock two accounts block each other? Each of 16 clients takes two of ten keys in
# random order, so two clients can each hold the key that the other needs. The report shows such a
# cycle. Use --set key_order=sorted to see the fix.
load:
  loop: closed
  instances: 4
  clients: 4
keys: uniform(10)
keys_per_attempt: 2
key_order: random
hold: 5ms
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
stop:
  duration: 5s
  at_most: 12s
