# How long do requests wait at a rate of 200 per second? Requests arrive at random (Poisson),
# whether or not the lock keeps up. Each request is timed from its scheduled start, so a server
# stall counts against every request that was due during the stall.
#
# Most requests go to a few of the 1000 keys (Zipf). Hold times are log-normal, typically about
# 5 ms.
load:
  loop: poisson
  rate: 200/s
  instances: 4
  clients: 16  # in your own job, omit this to get as many as the rate needs
keys: zipf(1000, 0.99)
hold: lognormal(5ms, 0.5)
wait: 1s
lease: 30s
warmup: 1s
stop:
  samples: 1000
  duration: 5s
  at_most: 12s
