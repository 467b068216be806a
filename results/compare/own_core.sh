#!/bin/bash
# Usage: results/compare/own_core.sh TABLE_CSV
#
# Repeats the peaks of a default table with the server on one core and lockmark on another. A plain
# peak should not rise. Takes about three minutes and prints a Markdown report. See
# results/compare/peak.md for the method and published results.
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
[ -f "${1:-}" ] || die 'pass the table.csv that "lockmark table" wrote'
on_cores=(taskset -c 0)

peaks() {
  python3 -c '
import csv, sys
for row in csv.DictReader(open(sys.argv[1], encoding="utf-8")):
    if row["scenario"] == "peak" and row["tps"]:
        kind = "bound" if "tps" in row["bound_metrics"].split() else "plain"
        print(kind, *(row[name] for name in ("lock", "topology", "clients", "connections", "tps")))
' "$1"
}

environment "the servers on core 1, and lockmark on core 0"
echo '| lock | peak | table TPS | TPS with a dedicated core | ratio | bottleneck |'
echo '|---|---|---|---|---|---|'
while read -r kind lock topology clients connections tps <&3; do
  target=$(taskset -c 1 "$bin/lockmark" up "$topology" | awk 'NR == 1 { print $2 }')
  warmup=1s
  [ "$topology" != zookeeper ] || warmup=8s # for the JIT compiler
  : >"$work/rates"
  for _ in 1 2 3; do
    run ../../workloads/jobs/peak.yaml "$target" --set "lock=$lock" --set floor=0s \
      --set "connections=$connections" --clients "$clients" --set "warmup=$warmup" \
      --set stop.duration=2s
    value tps >>"$work/rates"
  done
  rate=$(median <"$work/rates")
  echo "| $lock | $kind | $(calc 0 "$tps") | $(calc 0 "$rate") | $(calc 2 "$rate / $tps") |" \
    "$(value_in bottleneck kind) |"
  "$bin/lockmark" down >/dev/null
done 3< <(peaks "$1")
