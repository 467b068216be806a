#!/bin/bash
# Usage: results/compare/capacity.sh OUT
#
# Runs `lockmark capacity hot_lock` on local servers, and then validates each confirmed rate with
# additional runs. Takes about 4 minutes per lock and prints a Markdown report. See
# results/capacity/README.md for the method and published results.
#
# Environment variables:
#   LOCKS         space-separated locks (default: redis/lua redis/redisson zookeeper/sequential)
#   KEYS          key distribution (default: one)
#   SLO           latency objective (default: p99<20ms)
#   WANT          request rate to plan for (default: 1000/s)
#   PROBE         length of each step of the search (default: 4s)
#   REPEAT        runs for each point of a contention sweep (default: no sweep)
#   LATER         number of validation runs (default: 1)
#   LATER_FOR     length of each validation run (default: 60s)
#   LATER_AT      rate of the validation runs, as a share of the confirmed rate (default: 0.9)
#
# Reports and run folders are written to OUT, in one subfolder per lock. If OUT already contains a
# completed search, only the validation is repeated.
. "$(dirname "$0")/common.sh"
[ $# = 1 ] || die "expected one output folder. Usage: capacity.sh OUT"
out=$1
probe=${PROBE:-4s} slo=${SLO:-p99<20ms} want=${WANT:-1000/s} later=${LATER:-1}
later_for=${LATER_FOR:-60s} keys=${KEYS:-one}
need /usr/bin/time time
limit_ms=${slo#*<}
limit_ms=${limit_ms%ms}
q=0.${slo%%<*}
q=${q/p/}
case $slo in p[0-9][0-9]\<*ms) ;; *) die "SLO must have the form p99<50ms" ;; esac

study() { # NAME TOPOLOGY LOCK
  local name=$1 target
  target=$(up "$2")
  [ -e "$out/$name/whole" ] || measure "$name" "$target" "$3"
  check "$name" "$target" "$3"
  "$bin/lockmark" down >/dev/null
}

measure() { # NAME TARGET LOCK
  local status=0 sweep=()
  [ -z "${REPEAT:-}" ] || sweep=(--clients '1,2,4,8,16,32,48,64' --keys one --keys own --repeat "$REPEAT")
  mkdir -p "$out/$1"
  /usr/bin/time -q -f '%e %M' -o "$out/$1/cost" "$bin/lockmark" capacity hot_lock --on "$2" \
    --lock "$3" --set "keys=$keys" --slo "$slo" --want "$want" --probe "$probe" "${sweep[@]}" \
    --out "$out/$1" >/dev/null || status=$?
  [ "$status" = 0 ] || [ "$status" = 3 ] || die "lockmark capacity on $3 exited with status $status"
  touch "$out/$1/whole"
}

# Runs at a share of the confirmed rate, with the clients that the search used.
check() { # NAME TARGET LOCK
  local rate limit high clients seconds kilobytes held=0 i value
  run_json=$out/$1/capacity.json
  rate=$(value_in highest_rate_per_s value) high=$(value_in highest_rate_per_s high)
  limit=$(value estimated_limit_per_s) clients=$(value clients)
  read -r seconds kilobytes <"$out/$1/cost"
  for ((i = 1; i <= later; ++i)); do
    "$bin/lockmark" run hot_lock --on "$2" --lock "$3" --keys "$keys" --clients "$clients" \
      --rate "$(calc 3 "${LATER_AT:-0.9} * $rate")/s" --duration "$later_for" \
      --set "seed=$((1000 + i))" \
      --out "$out/$1/later" --quiet >/dev/null || [ $? = 3 ] || die "a validation run of $3 failed"
    run_json=$(ls -t "$out/$1/later"/*/run.json | head -1)
    value=$(awk -v q="\"q\": $q," '/"response"/ { inside = 1 }
      inside && index($0, q) { hit = 1 }
      hit && /"value_ns"/ { gsub(/[",]/, ""); print $2 == ">" ? 1e18 : $2; exit }' "$run_json")
    [ "$value" != null ] || echo "$3: validation run $i has too few samples" >&2
    [ "$value" != null ] && [ "$(awk "BEGIN { print ($value < $limit_ms * 1e6) }")" = 1 ] &&
      held=$((held + 1))
  done
  printf '| `%s` | `%s` | %.1f | %.1f | %.1f | %d | %.0f | %d | %d of %d |\n' "$3" "$keys" "$rate" \
    "$limit" "$high" "$clients" "$seconds" "$((kilobytes / 1024))" "$held" "$later"
}

environment
echo "| lock | keys | confirmed/s | limit/s | upper end | clients | s | MB | validated ($slo) |"
echo '|---|---|---:|---:|---:|---:|---:|---:|---|'
for lock in ${LOCKS:-redis/lua redis/redisson zookeeper/sequential}; do
  study "${lock#*/}" "${lock%%/*}" "$lock"
done
