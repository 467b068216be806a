#!/bin/bash
# Usage: results/compare/pipelined.sh
#
# Compares the job peak on redis/setnx with a pipelined loop that records nothing. Takes about a
# minute and prints a Markdown report. See results/compare/peak.md for the method and published
# results.
#
# Environment variables:
#   PAIRS  number of pairs of runs (default: 7)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
target=$(up redis)

environment "$(redis-server --version | cut -d' ' -f1-3)"
echo '| pair | loop cycles/s | lockmark cycles/s | bottleneck |'
echo '|---|---|---|---|'
for ((i = 1; i <= ${PAIRS:-7}; ++i)); do
  loop=$(python3 "$here/pipelined_loop.py" "${target##*:}" 3)
  run ../../workloads/jobs/peak.yaml "$target" --set lock=redis/setnx --set connections=shared \
    --set load.threads=1 --set floor=0s --set stop.duration=3s
  echo "| $i | $loop | $(calc 0 "$(value tps)") | $(value_in bottleneck kind) |"
  calc 4 "$(value tps) / $loop" | xargs >>"$work/ratios"
done
echo
ratio_head 'lockmark / loop'
ratio_row 'cycles/s' <"$work/ratios"
