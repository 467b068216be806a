#!/bin/bash
# Usage: results/compare/gate.sh
#
# Tests `lockmark gate` on a local Redis server and prints a Markdown report. The first three
# experiments run beside two busy loops that start and stop at random: equal clients, an added round
# trip, and a 20 ms delay in one of every 20 calls. The others run without them: an identical
# built-in lock, a client that is 20% slower, a lock with a longer tail, and an extra command.
# Takes about half an hour. See results/gate.md for the published results.
#
# Environment variables:
#   NOISY         trials of each experiment beside the busy loops (default: 3)
#   SAME          trials with the identical candidate (default: 3)
#   DELAYED       trials with the slower client (default: 3)
#   TAIL          trials with the longer tail (default: 3)
#   COUNTED       trials with the extra command (default: 1)
#   DEPTH         --full or --quick (default: --full)
#
# Set a number of trials to 0 to skip that experiment.
. "$(dirname "$0")/common.sh"
need redis-server redis-server
noisy=${NOISY:-3}
same=${SAME:-3}
delayed=${DELAYED:-3}
tail=${TAIL:-3}
counted=${COUNTED:-1}
depth=${DEPTH:---full}

target=$(up redis)

# gate SEED ARGUMENTS...: sets $verdict, $pairs and $change (of the first metric, in percent).
gate() {
  local seed=$1 status=0 began=$SECONDS
  shift
  rm -rf "$work/gate"
  "$bin/lockmark" gate "$@" "$depth" --seed "$seed" --out "$work/gate" --quiet \
    >"$work/said" 2>&1 || status=$?
  took=$((SECONDS - began))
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
  echo '| seed | verdict | pairs | time | change in the first metric | reasons |'
  echo '|---|---|---|---|---|---|'
  for ((i = 1; i <= times; ++i)); do
    gate "$i" "$@"
    [ "$verdict" = "$wanted" ] && found=$((found + 1))
    echo "| $i | $verdict | $pairs | $took s | $change % | $reasons |"
  done
  printf '\nThe verdict was %s in %d of %d trials.\n\n' "$wanted" "$found" "$times"
}

echo '# Accuracy of the regression gate'
echo
environment "$(redis-server --version | cut -d' ' -f1-3)"

for kind in same ping delay; do "$root/tests/gate/write_client" "$kind" >"$work/$kind.py"; done

# Alternates between spinning and sleeping, each for 0.2 to 3 s, until $work/busy is removed.
busy_loop() {
  python3 - "$work/busy" <<'EOF'
import os, random, sys, time
while os.path.exists(sys.argv[1]):
    until = time.monotonic() + random.uniform(0.2, 3)
    while time.monotonic() < until:
        pass
    time.sleep(random.uniform(0.2, 3))
EOF
}

# noisy_series NAME WANTED KIND
noisy_series() {
  series "$1, beside two busy loops" "$noisy" "$2" one_client --on "$target" \
    --baseline "client=$work/same.py" --candidate "client=$work/$3.py"
}

touch "$work/busy"
busy_loop &
busy_loop &
noisy_series 'Equal clients' PASS same
noisy_series 'An added round trip' REGRESSION ping
noisy_series 'A 20 ms delay in one of every 20 calls' REGRESSION delay
rm "$work/busy"
wait

series 'Identical candidate' "$same" PASS contended --on "$target" --set lock=redis/lua \
  --baseline "on=$target"

# A copy of the adapter that extends each call by a fifth.
cp "$work/same.py" "$work/client.py"
sed 's/^        say(id=/        until = now() + (now() - began) \/\/ 5\n        while now() < until: pass\n&/' \
  "$work/client.py" >"$work/slower.py"
series 'Client that is 20% slower' "$delayed" REGRESSION one_client --on "$target" \
  --set lock=exec/lock --baseline "options.command='python3 $work/client.py'" \
  --candidate "options.command='python3 $work/slower.py'"

series 'Lock with a longer tail' "$tail" REGRESSION contended --on "$target" \
  --baseline lock=redis/lua --candidate lock=redis/redisson --metrics acquire_p99

series 'Candidate with one extra command' "$counted" REGRESSION uncontended --on "$target" \
  --set lock=redis/set_nx_px --candidate options.release=compare_then_del
