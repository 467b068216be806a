# How many attempts succeed with a short wait timeout? 16 clients share one key, with a hold
# time of 20 ms. The last client in the queue would have to wait 300 ms, but attempts time out
# after 100 ms. A fair lock serves the clients at the front of the queue. The other attempts
# should time out promptly.
load:
  loop: closed
  instances: 4
  clients: 4
keys: one
hold: 20ms
wait: 100ms
lease: 30s
warmup: 1s
stop:
  samples: 500
  duration: 5s
  at_most: 12s
