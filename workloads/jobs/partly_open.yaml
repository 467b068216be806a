# How does the lock perform with short user sessions? Sessions start at random, ten per second
# on average. Each session acquires and releases a lock five times, with about 20 ms of think
# time in between. As in most applications, a slow server delays existing sessions but does not
# stop new sessions from arriving.
load:
  loop: partly_open
  rate: 10/s
  cycles: 5
  think: exponential(20ms)
  instances: 4
  clients: 8  # in your own job, omit this to get as many as the rate needs
keys: uniform(10)
hold: exponential(5ms)
wait: 1s
lease: 30s
warmup: 1s
stop:
  duration: 8s
  at_most: 12s
