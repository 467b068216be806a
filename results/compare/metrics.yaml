# Job for metrics.sh. One thread drives the in-memory lock at full speed. The script runs this job
# with and without the metrics endpoint.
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
