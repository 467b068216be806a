#!/bin/bash
# Usage: results/compare/gate.sh
#
# Tests `lockmark gate` on a local Redis server with three candidates: identical to the baseline,
# 20% slower, and sending one extra command. Takes up to 4 hours and prints a Markdown report. See
# results/gate.md for the method and published results.
#
# Environment variables:
#   SAME          trials with the identical candidate (default: 20)
#   DELAYED       trials with the slower candidate (default: 10)
#   COUNTED       trials with the extra command (default: 3)
#   DEPTH         --full or --quick (default: --full)
#
# Set a number of trials to 0 to skip that experiment. A proxy delays the traffic of the slower
# candidate. Each acquisition waits for three round trips, so the script calibrates the delay in two
# short trials first.
. "$(dirname "$0")/common.sh"
need redis-server redis-server
same=${SAME:-20}
delayed=${DELAYED:-10}
counted=${COUNTED:-3}
depth=${DEPTH:---full}

target=$(up redis)
load=(contended --on "$target" --set lock=redis/redisson_fair --set load.instances=2
  --set load.clients=1 --set load.think=0s --set hold=2ms)

# gate SEED ARGUMENTS...: sets $verdict, $pairs and $change (of the acquire's median, in percent).
gate() {
  local seed=$1 status=0
  shift
  rm -rf "$work/gate"
  "$bin/lockmark" gate "$@" "$depth" --seed "$seed" --out "$work/gate" --quiet \
    >"$work/said" 2>&1 || status=$?
  case "$status" in
    0) verdict=PASS ;;
    1) verdict=REGRESSION ;;
    3) verdict=INCONCLUSIVE ;;
    *) cat "$work/said" >&2; die "lockmark gate exited with status $status" ;;
  esac
  local session
  session=$(echo "$work"/gate/*/gate.json)
  pairs=$(awk -F'[:,]' '/^  "pairs"/ { gsub(/ /, "", $2); print $2; exit }' "$session")
  change=$(awk -F'[:,]' '/^  "metrics"/ { inside = 1 } inside && /"worsening"/ { printf "%.1f", 100 * $2; exit }' "$session")
  reasons=$(sed -n 's/^  - //p' "$work/said" | paste -sd';' | sed 's/;/; /g')
}

# series NAME TIMES WANTED ARGUMENTS...: counts the trials whose verdict is WANTED.
series() {
  local name=$1 times=$2 wanted=$3 found=0 i
  shift 3
  [ "$times" = 0 ] && return
  echo "## $name"
  echo
  echo '| seed | verdict | pairs | change in median latency | reasons |'
  echo '|---|---|---|---|---|'
  for ((i = 1; i <= times; ++i)); do
    gate "$i" "$@"
    [ "$verdict" = "$wanted" ] && found=$((found + 1))
    echo "| $i | $verdict | $pairs | $change % | $reasons |"
  done
  printf '\nThe verdict was %s in %d of %d trials.\n\n' "$wanted" "$found" "$times"
}

delay() { # AT BY
  echo "faults.1.do=delay faults.1.who=servers faults.1.by=$2 faults.1.at=$1 faults.1.for=10m"
}

echo '# Accuracy of the regression gate'
echo
environment "$(redis-server --version | cut -d' ' -f1-3)"
echo "\`lockmark gate ${load[*]//$target/TARGET} $depth\`"
echo

series 'Identical candidate' "$same" PASS "${load[@]}" --baseline "on=$target"

delayed_series() {
  # What two delays do, and the delay between or beside them that does 20 %: each piece of what is
  # sent is late by a little more than it was told to be, so half the delay does more than half.
  depth=--quick gate 1 "${load[@]}" --baseline "$(delay 1h 1ms)" --candidate "$(delay 0s 100us)"
  at_100=$change
  depth=--quick gate 1 "${load[@]}" --baseline "$(delay 1h 1ms)" --candidate "$(delay 0s 50us)"
  at_50=$change
  median_ns=$(awk -F'[:,]' '/"baseline": [0-9]/ { gsub(/ /, "", $2); printf "%d", $2; exit }' \
    "$work"/gate/*/gate.json)
  by=$(calc 0 "50 + 50 * (20 - $at_50) / ($at_100 - $at_50)")us
  echo "The median latency through the proxy is $((median_ns / 1000)) us."
  echo "A delay of 50 us in each direction adds $at_50%, and a delay of 100 us adds $at_100%."
  echo "The following trials use a delay of $by to add about 20%."
  echo

  series 'Candidate with 20% higher median latency' "$delayed" REGRESSION \
    "${load[@]}" --baseline "$(delay 1h "$by")" --candidate "$(delay 0s "$by")"
}
[ "$delayed" = 0 ] || delayed_series

series 'Candidate with one extra command' "$counted" REGRESSION uncontended --on "$target" \
  --set lock=redis/set_nx_px --candidate options.release=compare_then_del
