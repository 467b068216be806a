# One application process with 32 threads on one key, which allows 30 to 50 grants per second.
load: {loop: closed, instances: 1, clients: 32}
keys: one
hold: 20ms
wait: 200ms
rtt: 10ms
warmup: 5s
floor: 0s
stop: {duration: 18s}
