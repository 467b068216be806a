# Job for many_clients.sh. Each of 10,000 clients has its own key. The long think time keeps the
# machine from saturating, so any timer lag comes from the load generator.
lock: memory/lock
load:
  loop: closed
  instances: 100
  clients: 100
  think: exponential(1s)
keys: own
hold: 0s
warmup: 2s
stop:
  duration: 8s
  at_most: 10s
