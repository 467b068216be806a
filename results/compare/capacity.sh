#!/bin/bash
# Usage: results/compare/capacity.sh OUT
#
# Runs `lockmark capacity hot_lock` on local servers, and then follows each plan in additional runs.
# Takes about 4 minutes per lock and prints a Markdown report. See results/capacity/README.md for
# the method and published results.
#
# For the lock redis/sharded, it starts two Redis servers that each get a share of a core, which
# needs permission to create cgroups. It searches on one server and validates on both.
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
#   LATER_AT      rate of the validation runs, as a share of the planned rate (default: 1)
#   CORE_PERCENT  CPU quota of each server for redis/sharded (default: 10)
#   PORT          the first of their two ports (default: 16380)
#
# Reports and run folders are written to OUT, in one subfolder per lock. If OUT already contains a
# completed search, only the validation is repeated.
. "$(dirname "$0")/common.sh"
[ $# = 1 ] || die "expected one output folder. Usage: capacity.sh OUT"
out=$1
probe=${PROBE:-4s} slo=${SLO:-p99<20ms} want=${WANT:-1000/s} later=${LATER:-1}
later_for=${LATER_FOR:-60s} keys=${KEYS:-one}
need /usr/bin/time time
servers=() groups=()
trap 'stop_limited_servers; clean_up' EXIT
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

# limited_redis PORT: starts a server in a cgroup of its own, with a quota for every 10 ms.
limited_redis() {
  local quota_us=$((${CORE_PERCENT:-10} * 100)) group=/sys/fs/cgroup/cpu/lockmark-$$-$1
  [ -d /sys/fs/cgroup/cpu ] || group=/sys/fs/cgroup/lockmark-$$-$1
  mkdir "$group" || die "cannot create the cgroup $group"
  groups+=("$group")
  if [ -e "$group/cpu.max" ]; then
    echo "$quota_us 10000" >"$group/cpu.max"
  else
    echo 10000 >"$group/cpu.cfs_period_us"
    echo "$quota_us" >"$group/cpu.cfs_quota_us"
  fi
  redis-server --bind 127.0.0.1 --port "$1" --save '' --dir "$work" >"$work/redis-$1.log" &
  servers+=("$!")
  echo "$!" >"$group/cgroup.procs"
  until grep -q 'Ready to accept' "$work/redis-$1.log"; do
    kill -0 "$!" || die "Redis did not start on port $1"
    sleep 0.1
  done
}

stop_limited_servers() {
  [ "${#servers[@]}" = 0 ] || { kill "${servers[@]}" || true; wait "${servers[@]}" || true; }
  [ "${#groups[@]}" = 0 ] || rmdir "${groups[@]}"
  servers=() groups=()
}

study_sharded() {
  local first=${PORT:-16380} second=$((${PORT:-16380} + 1))
  need redis-server redis-server
  limited_redis "$first"
  limited_redis "$second"
  [ -e "$out/sharded/whole" ] || measure sharded "redis://127.0.0.1:$first" redis/set_nx_px
  check sharded "redis+independent://127.0.0.1:$first,127.0.0.1:$second" redis/sharded 2
  stop_limited_servers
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

# Runs at the confirmed rate for each server, with the clients that the search used.
check() { # NAME TARGET LOCK [SERVERS]
  local rate limit high clients seconds kilobytes held=0 i value copies=${4:-1}
  run_json=$out/$1/capacity.json
  if grep -q '^  "highest_rate_per_s": null' "$run_json"; then
    printf '| `%s` | `%s` | none | | | | | | see %s |\n' "$3" "$keys" "$out/$1/capacity.md"
    return
  fi
  rate=$(value_in highest_rate_per_s value) high=$(value_in highest_rate_per_s high)
  limit=$(value estimated_limit_per_s) clients=$(value clients)
  read -r seconds kilobytes <"$out/$1/cost"
  for ((i = 1; i <= later; ++i)); do
    "$bin/lockmark" run hot_lock --on "$2" --lock "$3" --keys "$keys" --clients "$((copies * clients))" \
      --rate "$(calc 3 "${LATER_AT:-1} * $copies * $rate")/s" --duration "$later_for" \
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
  if [ "$lock" = redis/sharded ]; then
    study_sharded
  else
    study "${lock#*/}" "${lock%%/*}" "$lock"
  fi
done
