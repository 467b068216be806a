# A stall makes an acquire time out, and the client is granted the lock afterwards. The release that
# lockmark then sends must not free the client's next grant. Holds are far shorter than the lease.
load: {loop: closed, instances: 2, clients: 1}
keys: one
hold: 250ms
wait: 1500ms
lease: 1200ms
command_timeout: 100ms
warmup: 0s
floor: 0s
stop: {duration: 10s, at_most: 10s}
faults:
  - {do: stall, who: servers, at: 100ms, for: 2300ms, every: 4500ms}
