# How many waiters does each release wake? 100 clients wait for one key, with a hold time of 1
# ms. A lock that wakes all waiters needs more commands per acquisition and hands off more
# slowly than a lock that wakes only the next waiter.
load:
  loop: closed
  instances: 10
  clients: 10
keys: one
hold: 1ms
wait: 5s
lease: 30s
warmup: 1s
stop:
  samples: 500
  duration: 5s
  at_most: 8s
