#!/bin/bash
# Usage: results/compare/commands.sh
#
# Compares the time and the peak memory of two lockmark builds for each command and output format,
# on a small and a large input. Takes about 3 minutes. Runs use the shortest settings, so their
# time is overhead. Commands that mostly measure, such as capacity and faults, appear only with
# their reports.
#
# Environment variables:
#   OTHER_BIN  folder that contains the baseline lockmark binary (required)
#   LIMIT      seconds after which a command is interrupted (default: 30)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need /usr/bin/time time
need xz xz-utils
other=$(realpath "${OTHER_BIN:?set this variable to the folder of the baseline build}")
bin=$(realpath "$bin")
limit=${LIMIT:-30}
no_extras=(--set warmup=0s --set floor=0s --quiet)
shortest=(--duration 10ms "${no_extras[@]}")
cd "$work"

# row COMMAND INPUT ARGUMENT...: times both builds. Exit statuses 1 and 3 are verdicts.
row() {
  local line="| $1 | $2 |" build status seconds kb
  shift 2
  for build in "$other" "$bin"; do
    status=0
    rm -rf scratch
    /usr/bin/time --quiet -f '%e %M' -o usage timeout --foreground -s INT -k 5 "$limit" \
      "$build/lockmark" "$@" >said 2>&1 || status=$?
    read -r seconds kb <usage
    case $status in
      0 | 1 | 3) ;;
      124 | 137) seconds="> $limit" ;;
      *) seconds="exit status $status" ;;
    esac
    line+=" $seconds | $((kb / 1000)) |"
  done
  echo "$line"
}

# reports INPUT FORMATS PATH...
reports() {
  local format
  for format in $2; do row "report, $1" "$format" report "${@:3}" --format "$format"; done
}

# baseline ARGUMENT...: saves a result that both builds can read.
baseline() { "$other/lockmark" "$@" >said 2>&1 || [ $? = 3 ] || die "$(cat said)"; }

# lengthen RUN COPY: repeats the first interval of a run for an hour.
lengthen() {
  cp -r "$1" "$2"
  awk 'NR == 1 {
    sub(/^[^,]*,[^,]*/, "")
    for (s = 0; s < 3600; ++s) print "{\"at_s\":" s ",\"length_s\":1" $0
  }' "$1/timeline.jsonl" >"$2/timeline.jsonl"
  awk -F, -v OFS=, '
    /^[#"]/ { print; next }
    !seen[/^Tag/ ? $1 : ""]++ { first[++n] = $0 }
    END {
      for (s = 0; s < 3600; ++s) for (i = 1; i <= n; ++i) {
        $0 = first[i]; $(NF - 3) = s ".000"; $(NF - 2) = "1.000"; print
      }
    }' "$1/latency.hlog" >"$2/latency.hlog"
}

make_inputs() {
  local i runs
  baseline table --on local:redis --locks redis/lua,redis/setnx --repeats 1 \
    --scenarios one_client,contended "${no_extras[@]}" --duration 200ms --out table
  runs=(table/2*/)
  one_run=${runs[-1]}
  lengthen "$one_run" hour
  mkdir many
  for ((i = 0; i < 1000; ++i)); do cp -rl "${runs[i % ${#runs[@]}]}" "many/$i"; done
  for i in 1000 1000000; do
    awk -v n=$i 'BEGIN {
      print "time,key,hold_ms"
      for (i = 0; i < n; ++i) printf "%.3f,order:%d,1\n", i / 1000, rand() * n / 10
    }' >"trace-$i.csv"
  done
  mkdir capacity faults
  tar -xf "$root/results/capacity/runs.tar.xz" -C capacity
  tar -xf "$root/results/faults/runs.tar.xz" -C faults
}

make_inputs
environment "baseline in $other"
echo '| command | input or format | baseline, s | baseline, MB | new, s | new, MB |'
echo '|---|---|---:|---:|---:|---:|'
row help '' help verdicts
row man '' man
row completion bash completion bash
row list '' list
row status '' status
row init python init python scratch
row invitation '' invitation --out scratch
row 'job explain' contended job explain contended
row 'job explain' 'trace of 1,000 rows' job explain replay --trace trace-1000.csv
row 'job explain' 'trace of 1,000,000 rows' job explain replay --trace trace-1000000.csv
row doctor redis doctor local:redis
row run 'one client' run one_client --on local:redis "${shortest[@]}" --out scratch
row run '10,000 clients' run peak --on memory: --clients 10000 "${shortest[@]}" --out scratch
for lock in redis/lua postgres/advisory; do
  for repeats in 1 11; do
    row "table, $lock" "--repeats $repeats" table --locks "$lock" --scenarios one_client \
      --repeats "$repeats" "${shortest[@]}" --out scratch
  done
done
row 'audit --list' '' audit --list
row 'audit --fail-fast' 'a release that does nothing' audit --on local:redis --fail-fast \
  --client "$root/tests/audit/flawed_lock.py" --set options.defect=release_does_nothing \
  --out scratch

all='text md csv json junit html'
reports 'one run' "$all" "$one_run"
reports 'run of an hour' 'text html' hour
row 'report --timeline' 'run of an hour' report hour --timeline --format csv
reports '1,000 runs' "$all" many
reports 'table of 4 runs' "$all" table
reports 'two tables' 'text html' table table
reports capacity 'text html' capacity/runs/question
reports 'fault runs' 'faults html' faults/runs
