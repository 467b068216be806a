#!/bin/bash
# Usage: results/compare/footprint.sh [keys|trace]
#
# Measures lockmark's start time and peak memory with large key spaces, or its peak memory with
# large traces. Takes about 5 minutes and prints a Markdown report. See results/capacity/README.md
# for the method and published results.
#
# Environment variables:
#   LOCKS  space-separated locks for the key spaces (default: one for each backend)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need /usr/bin/time time

# measure ARGUMENT...: runs lockmark and sets $megabytes, and $overhead_s to the time that it spent
# before and after the measurement window.
measure() {
  local seconds kilobytes
  rm -rf "$work/runs"
  /usr/bin/time -q -f '%e %M' -o "$work/cost" "$bin/lockmark" run "$@" --out "$work/runs" --quiet \
    >"$work/said" 2>&1 || [ $? = 3 ] || die "lockmark run $* failed: $(cat "$work/said")"
  read -r seconds kilobytes <"$work/cost"
  run_json=$(echo "$work"/runs/*/run.json)
  megabytes=$((kilobytes / 1024))
  overhead_s=$(calc 2 "$seconds - $(value window_s)")
}

key_spaces() {
  local lock target keys row
  echo '| lock | keys | start and cleanup (s) | MB in 2 s | MB in 20 s |'
  echo '|---|---|---:|---:|---:|'
  for lock in ${LOCKS:-redis/lua zookeeper/sequential etcd/mutex mysql/get_lock postgres/advisory}; do
    target=$(up "${lock%%/*}")
    for keys in 'uniform(100000000)' unique; do
      set -- many_keys --on "$target" --lock "$lock" --keys "$keys" --set warmup=0s
      measure "$@" --duration 2s
      row="| \`$lock\` | \`$keys\` | $overhead_s | $megabytes |"
      measure "$@" --duration 20s
      echo "$row $megabytes |"
    done
    "$bin/lockmark" down >/dev/null
  done
}

# Both traces have 100,000 requests per second, and no key repeats.
traces() {
  local rows
  echo '| rows | MB |'
  echo '|---:|---:|'
  for rows in 1000000 10000000; do
    awk -v rows="$rows" 'BEGIN {
      print "time_us,key,hold_ms"
      for (i = 0; i < rows; i++) printf "%d,order:%d,0\n", i * 10, i
    }' >"$work/trace.csv"
    measure --trace "$work/trace.csv" --on memory:
    echo "| $rows | $megabytes |"
  done
}

[ "${1:-}" = trace ] || key_spaces
[ "${1:-}" = keys ] || traces
