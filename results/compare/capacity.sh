#!/bin/bash
# Usage: results/compare/capacity.sh OUT
#
# Runs `lockmark capacity hot_lock` on local servers for redis/redisson, zookeeper/sequential and
# mysql/for_update. Then validates each confirmed rate with additional runs. Takes up to an hour per
# lock and prints a Markdown report. See results/capacity/README.md for the method and published
# results.
#
# Environment variables:
#   LOCKS         space-separated locks to measure (default: all three)
#   SLO           latency objective (default: p99<50ms)
#   WANT          request rate to plan for (default: 1000/s)
#   PROBE         length of each search run (default: 25s)
#   REPEAT        runs for each point of the contention sweep (default: 3)
#   LATER         number of validation runs (default: 5)
#   LATER_FOR     length of each validation run (default: 300s)
#
# Reports and run folders are written to OUT, in one subfolder per lock. If OUT already contains a
# completed search, only the validation is repeated.
. "$(dirname "$0")/common.sh"
[ $# = 1 ] || die "expected one output folder. Usage: capacity.sh OUT"
out=$1
probe=${PROBE:-25s} slo=${SLO:-p99<50ms} want=${WANT:-1000/s} later=${LATER:-5}
later_for=${LATER_FOR:-300s}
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
  local status=0
  "$bin/lockmark" capacity hot_lock --on "$2" --set "lock=$3" --slo "$slo" --want "$want" \
    --probe "$probe" --clients 1,2,4,8,16,32,48,64 --keys one --keys own --repeat "${REPEAT:-3}" \
    --out "$out/$1" >/dev/null || status=$?
  [ "$status" = 0 ] || [ "$status" = 3 ] || die "lockmark capacity on $3 exited with status $status"
  touch "$out/$1/whole"
}

# The confirmed rate, again and again: its quantile against the objective.
check() { # NAME TARGET LOCK
  local rate held=0 i value
  rate=$(awk '/"highest_rate_per_s"/ { inside = 1 }
    inside && /"value"/ { gsub(/[^0-9.e+-]/, "", $2); print $2; exit }' "$out/$1/capacity.json")
  for ((i = 1; i <= later; ++i)); do
    "$bin/lockmark" run hot_lock --on "$2" --set "lock=$3" --set "load.rate=$(calc 3 "$rate")/s" \
      --set "seed=$((1000 + i))" --set "stop.duration=$later_for" --set "stop.at_most=$later_for" \
      --out "$out/$1/later" --quiet >/dev/null || [ $? = 3 ] || die "a validation run of $3 failed"
    run_json=$(ls -t "$out/$1/later"/*/run.json | head -1)
    value=$(awk -v q="\"q\": $q," '/"response"/ { inside = 1 }
      inside && index($0, q) { hit = 1 }
      hit && /"value_ns"/ { gsub(/[",]/, ""); print $2 == ">" ? 1e18 : $2; exit }' "$run_json")
    [ "$(awk "BEGIN { print ($value < $limit_ms * 1e6) }")" = 1 ] && held=$((held + 1))
  done
  echo "| $3 | $(calc 1 "$rate")/s | $held of $later ($later_for each) |"
}

environment
echo "| lock | highest rate with $slo | validation runs that met the objective |"
echo '|---|---|---|'
for row in "redisson redis redis/redisson" "sequential zookeeper zookeeper/sequential" \
  "for_update mysql mysql/for_update"; do
  # shellcheck disable=SC2086
  set -- $row
  case " ${LOCKS:-$3} " in *" $3 "*) study "$@" ;; esac
done
