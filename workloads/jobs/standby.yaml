# How soon does a standby take over? One process holds the lock for longer than the run, and another
# waits. The holder is killed once it has outlived its first lease. A shorter lease or session
# timeout makes the takeover faster, but lets a brief outage elect a second holder.
load:
  loop: closed
  instances: 2
  clients: 1
participants: 2
keys: one
hold: 1h
renew: true
wait: 30s
lease: 3s
session_timeout: 4s
retry: jittered(20ms, 100ms)
stop:
  duration: 12s
  at_most: 12s
faults:
  - {do: kill, who: holder, at: 4500ms}
