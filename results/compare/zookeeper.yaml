# Job for zookeeper.sh. Ten clients, each with its own session, use Curator's lock recipe. The
# script selects one shared key or one key per client.
lock: zookeeper/sequential
load:
  loop: closed
  instances: 10
  clients: 1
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
