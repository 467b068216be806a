# Is every buyer served when all of them arrive at once? 200 requests want the same key for 10 ms
# each, and give up after one second. The run lasts until the last request has ended. Use --wait 10s
# to let them wait, or --keys 'uniform(10)' to split the stock.
load:
  burst: 200
  instances: 4
keys: one
hold: 10ms
wait: 1s
lease: 30s
retry: jittered(1ms, 20ms)
