#!/bin/bash
# Usage: results/compare/cycle_cost.sh
#
# Compares the instructions per cycle and the memory of two lockmark builds on redis/setnx. Takes
# about 2 minutes. See results/compare/peak.md for the method and published results.
#
# Environment variables:
#   OTHER_BIN  folder that contains the baseline lockmark binary (required)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need valgrind valgrind
need /usr/bin/time time
other=${OTHER_BIN:?set this variable to the folder of the baseline build}
target=$(up redis)

peak() {
  run ../../workloads/jobs/peak.yaml "$target" --set lock=redis/setnx --set connections=shared \
    --set load.threads=1 --set floor=0s --set warmup=0s --set stop.at_most=100s "$@"
}

# count CYCLES: prints the instructions and the cycles of a run.
count() {
  on_cores=(valgrind --tool=cachegrind --cache-sim=no --fair-sched=yes
    "--cachegrind-out-file=$work/counts")
  peak --set "stop.samples=$1" --set stop.duration=100ms
  echo "$(awk '/^summary:/ { print $2 }' "$work/counts") $(value_in counts granted)"
}

environment "$(valgrind --version)"
echo '| build | instructions per cycle | memory with a million keys, MB |'
echo '|---|---|---|'
for bin in "$other" "$bin"; do
  # The difference of two runs leaves out the start and the end.
  each=$({ count 50000 && count 200000; } | xargs | awk '{ printf "%.0f", ($3 - $1) / ($4 - $2) }')
  on_cores=(/usr/bin/time --quiet -f %M -o "$work/memory")
  peak --set 'keys=uniform(1000000)' --set stop.duration=10s
  echo "| $bin | $each | $(calc 1 "$(cat "$work/memory") / 1000") |"
done
