#!/bin/bash
# Usage: results/compare/open_loop.sh
#
# Measures the open loop on redis/lua: its CPU time in two lockmark builds, its highest valid rate,
# its latency against a server with a known service time, and the verdicts of a throttled lockmark.
# Takes about 3 minutes. See results/compare/open-loop.md for the method and published results.
#
# Environment variables:
#   OTHER_BIN  folder that contains the baseline lockmark binary (required)
#   PAIRS      number of pairs of runs (default: 7)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need cc gcc
need jq jq
other=${OTHER_BIN:?set this variable to the folder of the baseline build}

# Preloaded, this spends CPU time on each acquire that Redis reads, and on each send of lockmark.
cc -O2 -shared -fPIC -x c -o "$work/slow.so" - <<'END'
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static long now_us(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000000 + t.tv_nsec / 1000;
}
static void spend(const char *variable) {
  const char *us = getenv(variable);
  for (long end = now_us() + (us ? atol(us) : 0); now_us() < end;) {}
}
ssize_t read(int fd, void *to, size_t size) {
  long n = syscall(SYS_read, fd, to, size);
  if (n > 0 && memmem(to, n, "\r\nSET\r\n", 7)) spend("SET_US");
  return n;
}
ssize_t send(int fd, const void *from, size_t size, int flags) {
  spend("SEND_US");
  return syscall(SYS_sendto, fd, from, size, flags, 0, 0);
}
END

load() {
  run ../../workloads/jobs/many_keys.yaml "$target" --set lock=redis/lua --set hold=0s \
    --set load.clients=200 --set warmup=100ms --set floor=0s --set stop.duration=2s "$@"
}
closed() {
  run ../../workloads/jobs/peak.yaml "$target" --set lock=redis/lua --set load.clients=64 \
    --set 'keys=uniform(1000000)' --set warmup=100ms --set floor=0s --set stop.duration=2s "$@"
}
field() { jq -r "$1" "$run_json"; }
us() { field "$1 | numbers / 1000 | round"; }
p50='.quantiles.response.quantiles[0].value_ns'
p99='.quantiles.response.quantiles[3].value_ns'
result() {
  field '.verdict | if .valid | not then "INVALID" elif .saturated then "saturated"
    elif .bound == null then "exact" else "bounds from p\(100 * (.noise.marks_from_quantile // 1))"
    end'
}
cpu_at_5000() {
  bin=$1 load --set load.rate=5000/s --set connections=per_client
  field '.harness.cpu_cores_used * 1e6 / .tps'
}

target=$(up redis)
environment "$(redis-server --version | cut -d' ' -f1-3)" "baseline in $other"
for ((i = 0; i < ${PAIRS:-7}; ++i)); do
  echo "$(cpu_at_5000 "$other") $(cpu_at_5000 "$bin")" >>"$work/cpu"
done
ratio_head 'new / baseline'
awk '{ print $2 / $1 }' "$work/cpu" | ratio_row 'CPU per cycle at 5,000/s'

# The machine's speed varies, so each rate follows its own measurement of the peak.
echo
echo '| share of the peak | peak, cycles/s | baseline | new | p50, us | p99, us |'
echo '|---|---|---|---|---|---|'
for share in 0.3 0.5 0.6 0.7 0.8 0.9; do
  closed --set connections=shared
  peak=$(field '.tps | round')
  settings=(--set "load.rate=$(calc 0 "$share * $peak")/s" --set connections=shared)
  before=$(bin=$other load "${settings[@]}" && result)
  load "${settings[@]}"
  echo "| $share | $peak | $before | $(result) | $(us "$p50") | $(us "$p99") |"
done

echo
echo '| added to each send, us | load | TPS | p50, us | wait for a load thread, us | result |'
echo '|---|---|---|---|---|---|'
throttled() {
  on_cores=(env "LD_PRELOAD=$work/slow.so" "SEND_US=$1")
  "${@:3}" --set connections=per_client --set load.threads=1
  echo "| $1 | $2 | $(field '.tps | round') | $(us "$p50") |" \
    "$(us .durations.thread_lag.mean_ns) | $(result) |"
  on_cores=()
}
for cost in 50 200; do
  throttled $cost '2 clients' closed --set load.instances=1 --set load.clients=2
  throttled $cost '256 clients' closed
  for share in 0.6 1.2; do
    rate=$(calc 0 "$share * 1e6 / 2 / $cost")
    throttled $cost "$rate/s" load --set "load.rate=$rate/s"
  done
done

# Prints the median time of a SET, in us, from a client that does nothing else.
plain_client() {
  python3 - "${target##*:}" <<'END'
import socket, statistics, sys, time
server, times = socket.create_connection(("127.0.0.1", int(sys.argv[1]))), []
for _ in range(500):
    time.sleep(0.002)
    sent = time.monotonic()
    server.send(b"*3\r\n$3\r\nSET\r\n$5\r\nplain\r\n$1\r\n1\r\n")
    server.recv(16)
    times.append(time.monotonic() - sent)
print(round(1e6 * statistics.median(times)))
END
}

# Even arrivals below the server's limit do not queue, so they take the service time and the trip.
echo
echo '| service time, us | plain client, us | from the request, us | from the due time, us |'
echo '|---|---|---|---|'
for service in 0 500 2000; do
  "$bin/lockmark" down >/dev/null
  target=$(LD_PRELOAD=$work/slow.so SET_US=$service up redis)
  load --set lock=redis/set_nx_px --set load.loop=open --set load.rate=250/s
  echo "| $service | $(plain_client) | $(us '.quantiles.service.quantiles[0].value_ns') |" \
    "$(us "$p50") |"
done
