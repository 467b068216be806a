# How does the lock recover from a two-second network outage? Traffic to the servers stalls, but
# connections stay open. The job measures how long the lock is unavailable and checks mutual
# exclusion. Use --set faults.1.do=cut to close the connections instead.
load:
  loop: closed
  instances: 4
  clients: 1
keys: one
hold: 2ms
wait: 1s
lease: 5s
warmup: 1s
stop:
  duration: 12s
  at_most: 15s
faults:
  - do: stall
    who: servers
    at: 3s
    for: 2s
