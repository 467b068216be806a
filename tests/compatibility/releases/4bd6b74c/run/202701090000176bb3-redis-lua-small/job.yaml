lock: redis/lua
workload: mutex
load:
  loop: closed
  instances: 2
  clients: 2
  threads: 0
  rate: none
  cycles: 0
  think: 20ms
  backlog: 10000
participants: 0
keys: one
hold: 10ms
holder: careless
wait: 1s
lease: 30s
renew: false
retry: jittered(1ms, 20ms)
reentrancy: 1
read_share: 0
rtt: 0s
rtt_jitter: 0s
session_timeout: 10s
guard: none
warmup: 0s
stop:
  samples: 60
  owner_changes: 0
  duration: 0s
  at_most: 10m
command_timeout: 1s
give_up_after: 5s
floor: 0s
seed: 1
