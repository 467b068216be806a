#!/bin/bash
# Usage: results/compare/mysql.sh
#
# Compares the throughput and CPU time of lockmark and sysbench on a local MariaDB server. Takes
# about 4 minutes and prints a Markdown report. See results/compare/sql.md for the method and
# published results.
#
# Environment variables:
#   PAIRS         number of pairs of runs (default: 11)
#   SECONDS_EACH  length of each run in seconds (default: 8)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need sysbench sysbench
pairs=${PAIRS:-11}
seconds=${SECONDS_EACH:-8}

target=$(up mysql)
[[ $target =~ ^mysql://([^:]+):([^@]+)@([^:]+):([0-9]+)/(.+)$ ]] || die "cannot parse the server's URL"
printf 'mysql-user=%s\nmysql-password=%s\nmysql-host=%s\nmysql-port=%s\nmysql-db=%s\n' \
  "${BASH_REMATCH[@]:1}" >"$work/login"

# sysbench_of ARGUMENT...: sets $sb_used (CPU in s) and $sb_cycles.
sysbench_of() {
  local times user system
  times=$({ time timeout 120 sysbench --config-file="$work/login" --db-driver=mysql --threads=10 \
    "$@" "$here/mysql_cycle.lua" run >"$work/sb" 2>&1; } 2>&1) || die "$(cat "$work/sb")"
  sb_cycles=$(awk '/total number of events:/ { print $NF }' "$work/sb")
  read -r _ user system <<<"$times"
  sb_used=$(calc 4 "$user + $system")
}

sysbench_run() {
  sysbench_of --time="$seconds"
  peer_rate=$(calc 4 "$sb_cycles / $(awk '/total time:/ { print $NF + 0 }' "$work/sb")")
  peer_cpu=$(calc 4 "($sb_used - $start) * 1e6 / $sb_cycles")
}

lockmark_run() {
  measure_cpu postgres.yaml "$target" --set lock=mysql/get_lock --set "stop.duration=${seconds}s" \
    --set load.instances=10 --set load.clients=1 --set "load.threads=$(nproc)"
}

echo '# lockmark compared with sysbench'
echo
environment "$(sysbench --version)"
sysbench_of --events=10
start=$sb_used
sysbench_run # warms both up
lockmark_run

echo "Ten connections, ${seconds} s per run. ${start} s of sysbench's startup CPU time are subtracted."
echo
compare_cpu sysbench "$pairs" sysbench_run lockmark_run
