#!/bin/bash
# Usage: results/compare/postgres.sh
#
# Compares the throughput and CPU time of lockmark and pgbench on a local PostgreSQL server. Takes
# about 12 minutes and prints a Markdown report. See results/compare/sql.md for the method and
# published results.
#
# Environment variables:
#   PAIRS         number of pairs of runs (default: 17)
#   SECONDS_EACH  length of each run in seconds (default: 20)
#   CORES         set to "apart" to pin the clients and the server to separate cores
#
# Pinning affects the result, because the CPU cost of waking a process depends on its core.
. "$(dirname "$0")/common.sh"
pgbench=$(command -v pgbench || true)
for each in /usr/lib/postgresql/*/bin/pgbench; do
  if [ -x "$each" ]; then pgbench=$each; fi
done
[ -n "$pgbench" ] || die "pgbench was not found. Install it with: apt install postgresql"
pairs=${PAIRS:-17}
seconds=${SECONDS_EACH:-20}
placed='by the scheduler'
server_core=()
if [ "${CORES:-}" = apart ]; then
  placed='on separate cores'
  on_cores=(taskset -c 0)
  server_core=(taskset -c 1)
fi

target=$("${server_core[@]}" "$bin/lockmark" up postgres | awk 'NR == 1 { print $2 }')
cat >"$work/cycle.sql" <<'END'
SELECT pg_advisory_lock(:client_id);
SELECT pg_advisory_unlock(:client_id);
END

# pgbench_of ARGUMENT...: sets $pb_used (CPU in s) and $pb_cycles; what it says is in $work/pb.
pgbench_of() {
  local took_pb user system
  took_pb=$({ time timeout 120 "${on_cores[@]}" "$pgbench" -n -M prepared -c 10 -j 1 "$@" \
    -f "$work/cycle.sql" "$target" >"$work/pb" 2>&1; } 2>&1)
  pb_cycles=$(sed -n 's/^number of transactions actually processed: \([0-9]*\).*/\1/p' "$work/pb")
  read -r _ user system <<<"$took_pb"
  pb_used=$(calc 4 "$user + $system")
}

# pgbench_run: sets $peer_rate and $peer_cpu (us per cycle).
pgbench_run() {
  pgbench_of -T "$seconds"
  peer_rate=$(sed -n 's/^tps = \([0-9.]*\).*/\1/p' "$work/pb" | tail -n 1)
  peer_cpu=$(calc 4 "($pb_used - $start) * 1e6 / $pb_cycles")
}

lockmark_run() { measure_cpu postgres.yaml "$target" --set "stop.duration=${seconds}s"; }

echo '# lockmark compared with pgbench'
echo
environment "$("$pgbench" --version)" "clients and server placed $placed"
pgbench_of -t 1
start=$pb_used
pgbench_run # warms both up
lockmark_run

echo "lockmark: \`lockmark run results/compare/postgres.yaml\` (10 connections, one worker thread), ${seconds} s per run after a 1 s warm-up"
echo "pgbench: \`pgbench -n -M prepared -c 10 -j 1 -T $seconds -f cycle.sql\` (${start} s of startup CPU time subtracted). cycle.sql contains:"
echo
sed 's/^/    /' "$work/cycle.sql"
echo
compare_cpu pgbench "$pairs" pgbench_run lockmark_run
