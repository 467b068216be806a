# Eight threads in two processes compete for one key.
load:
  instances: 2
  clients: 4
  think: exponential(60ms)
keys: one
hold: 10ms
wait: 1s
stop:
  duration: 20s
