#!/bin/bash
# Usage: results/compare/saturation.sh
#
# Compares lockmark's throughput over a shared connection with the most that a local Redis server
# can do. Takes about a minute and prints a Markdown report. See results/compare/peak.md for the
# method and published results.
#
# Environment variables:
#   PAIRS  number of pairs of runs (default: 5)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need redis-benchmark redis-tools
target=$(up redis)
port=${target##*:}
# The same sizes as lockmark's key names and owner IDs.
key=lockmark:000000000000:k__rand_int__
owner=000000000000000000:0:0:000000
release="if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end return redis.call('DEL', KEYS[1])"

# commands_per_s KEYS COMMAND...
commands_per_s() {
  redis-benchmark -p "$port" -c 4 -P 64 -n 600000 --csv -r "$@" | awk -F'","' 'END { print $2 }'
}

# ceiling KEYS: cycles per second with this many random keys.
ceiling() {
  local set evaluate
  set=$(commands_per_s "$1" SET "$key" "$owner" NX PX 30000)
  evaluate=$(commands_per_s "$1" EVAL "$release" 1 "$key" "$owner")
  redis-cli -p "$port" FLUSHALL >/dev/null
  calc 0 "1 / (1 / $set + 1 / $evaluate)"
}

environment "$(redis-server --version | cut -d' ' -f1-3)"
echo '| pair | redis-benchmark, 100,000 keys | redis-benchmark, 256 keys | lockmark | bottleneck |'
echo '|---|---|---|---|---|'
for ((i = 1; i <= ${PAIRS:-5}; ++i)); do
  many=$(ceiling 100000) few=$(ceiling 256)
  run redis.yaml "$target" --set connections=shared --set load.clients=256 --set stop.duration=4s
  echo "| $i | $many | $few | $(calc 0 "$(value tps)") | $(value_in bottleneck kind) |"
  calc 4 "$(value tps) / $many" | xargs >>"$work/many"
  calc 4 "$(value tps) / $few" | xargs >>"$work/few"
done
echo
ratio_head 'lockmark / redis-benchmark'
ratio_row 'cycles/s, 100,000 keys' <"$work/many"
ratio_row 'cycles/s, 256 keys' <"$work/few"
