# What is the best way to guard a database write? 16 clients sell one item at a time: each reads its
# row, works for 1 ms, updates the row and commits. `lockmark table --scenarios stock` compares a
# row lock, a version column, Redis locks and an atomic UPDATE. The database counts lost updates.
load:
  instances: 4
  clients: 4
  think: 1ms
keys: one
hold: 1ms
wait: 2s
lease: 30s
retry: jittered(1ms, 20ms)
resource:
  write: locked
warmup: 500ms
stop:
  samples: 500
  duration: 2s
  at_most: 10s
