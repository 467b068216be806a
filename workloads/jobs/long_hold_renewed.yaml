# Does renewal keep a lock beyond its initial lease? Each holder works for 2 s with a lease of 1
# s and renews it three times per second. A second holder or a lost lock is reported as a
# violation. Without renewal (--set renew=false), any lock with a lease is expected to fail this
# job.
load:
  loop: closed
  instances: 2
  clients: 2
keys: uniform(2)
hold: 2s
wait: 3s
lease: 1s
renew: true
warmup: 0s
stop:
  duration: 6s
  at_most: 8s
