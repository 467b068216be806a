# Job for memory.sh. Sixteen clients on one thread use the in-memory lock, each with its own key.
# This measures the peak throughput of the load generator.
lock: memory/lock
load:
  loop: closed
  instances: 1
  clients: 16
  threads: 1
keys: own
hold: 0s
warmup: 1s
floor: 0s
stop:
  duration: 4s
  at_most: 6s
