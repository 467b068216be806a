# How quickly does the lock recover from a burst of traffic? The rate on ten keys jumps from 200
# to 3,000 requests per second for two seconds, which is more than the keys can serve. The report
# shows each stage and the recovery time.
load:
  loop: poisson
  rate: 200/s
  instances: 4
  clients: 16  # in your own job, omit this to get as many as the rate needs
  stages:
    - {duration: 4s, target: 200/s}
    - {duration: 0s, target: 3000/s}
    - {duration: 2s, target: 3000/s}
    - {duration: 0s, target: 200/s}
    - {duration: 9s, target: 200/s}
keys: uniform(10)
hold: 5ms
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
warmup: 1s
