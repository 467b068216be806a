# Does mutual exclusion hold over a long run? 16 clients in 4 application instances share four
# keys until ownership has changed a million times. The job has no faults and no think time. It
# detects violations from the clients' timestamps and from a shared register that each holder
# reads and then writes. The hold time is about one round trip, because shorter holds would
# rarely overlap even if the server granted the lock twice.
load:
  loop: closed
  instances: 4
  clients: 4
keys: uniform(4)
hold: 200us
wait: 5s
lease: 30s
retry: jittered(100us, 2ms)
guard: register
stop:
  owner_changes: 1000000
  at_most: 1h
