# Job for postgres.sh. One thread drives ten connections, each with its own advisory lock. A cycle
# is one SELECT to acquire and one SELECT to release.
lock: postgres/advisory
load:
  loop: closed
  instances: 1
  clients: 10
  threads: 1
keys: own
hold: 0s
wait: 1s
warmup: 1s
floor: 0s
stop:
  duration: 10s
  at_most: 12s
