#!/bin/bash
# Usage: results/compare/builds.sh
#
# Compares the throughput and CPU time of two lockmark builds, using the jobs of redis.sh and
# memory.sh. Takes about 5 minutes and prints a Markdown report.
#
# Environment variables:
#   OTHER_BIN     folder that contains the baseline lockmark binary (required)
#   PAIRS         number of pairs of runs (default: 9)
#   LASTS         length of each run, such as 1s (default: the job's duration)
#
# If the machine's speed fluctuates, use many short runs instead of a few long runs.
. "$(dirname "$0")/common.sh"
need redis-server redis-server
pairs=${PAIRS:-9}
length=()
if [ -n "${LASTS:-}" ]; then length=(--set "stop.duration=$LASTS"); fi
other=${OTHER_BIN:?set this variable to the folder of the baseline build, such as ../other/build/release/bin}
[ -x "$other/lockmark" ] || die "$other/lockmark was not found. Check OTHER_BIN."
mine=$bin
target=$(up redis)

# measure BIN: sets $rate, $cpu (us per command) and $cycles.
measure() {
  local each grants user system
  bin=$1
  run redis.yaml "$target" "${length[@]}"
  each=$(value client_commands_per_grant)
  grants=$(value_in cost_per_acquire grants)
  read -r _ user system <<<"$took"
  rate=$(calc 1 "$(value tps) * $each")
  cpu=$(calc 4 "($user + $system) * 1e6 / ($grants * $each)")
  run memory.yaml memory: "${length[@]}"
  cycles=$(value tps)
}

echo '# Two builds of lockmark'
echo
environment "baseline: $("$other/lockmark" --version), $other" "candidate: $("$mine/lockmark" --version)"
echo '| pair | baseline commands/s | candidate | ratio | baseline CPU us/command | candidate | ratio | baseline memory cycles/s | candidate | ratio |'
echo '|---|---|---|---|---|---|---|---|---|---|'
measure "$other" # warms the server up
for ((i = 1; i <= pairs; ++i)); do
  # Each is the first of every other pair.
  if ((i % 2)); then order=("$other" "$mine"); else order=("$mine" "$other"); fi
  for build in "${order[@]}"; do
    measure "$build"
    if [ "$build" = "$other" ]; then before=("$rate" "$cpu" "$cycles"); else after=("$rate" "$cpu" "$cycles"); fi
  done
  line="| $i |"
  for n in 0 1 2; do
    ratio=$(calc 4 "${after[n]} / ${before[n]}")
    echo "$ratio" >>"$work/ratio$n"
    line+=" ${before[n]} | ${after[n]} | $ratio |"
  done
  echo "$line"
done
bin=$mine
echo
ratio_head 'candidate / baseline'
ratio_row 'commands per second on Redis' <"$work/ratio0"
ratio_row 'CPU per command' <"$work/ratio1"
ratio_row 'cycles per second with the in-memory lock' <"$work/ratio2"
