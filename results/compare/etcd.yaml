# Job for etcd.sh. Ten clients share one connection, and each client has its own lease. The script
# selects one shared key or one key per client.
lock: etcd/mutex
load:
  loop: closed
  instances: 1
  clients: 10
  threads: 1
keys: one
hold: 0s
wait: 10s
session_timeout: 10s
warmup: 1s
floor: 0s
stop:
  duration: 6s
  at_most: 8s
