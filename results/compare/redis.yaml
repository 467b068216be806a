# Job for redis.sh. One thread drives 50 connections, each with its own key. A cycle is SET NX PX
# followed by a release script. Calibration (floor) is disabled because it would inflate the CPU
# time per command.
lock: redis/set_nx_px
options:
  release: script
load:
  loop: closed
  instances: 1
  clients: 50
  threads: 1
keys: own
hold: 0s
wait: 1s
lease: 30s
warmup: 0s
floor: 0s
stop:
  duration: 6s
  at_most: 8s
