# Job for agents.sh. Two load processes with ten clients each acquire and release Redis locks as
# fast as possible.
load:
  loop: closed
  instances: 2
  clients: 10
participants: 2
keys: own
hold: 0s
wait: 1s
lease: 30s
warmup: 1s
floor: 0s
stop:
  samples: 0
  duration: 5s
