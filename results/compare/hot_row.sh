#!/bin/bash
# Usage: results/compare/hot_row.sh
#
# Compares the committed TPS of lockmark, pgbench and sysbench, with 16 clients that lock and update
# one row. Takes about 3 minutes and prints a Markdown report. See results/stock.md.
#
# Environment variables:
#   PAIRS         number of pairs of runs (default: 7)
#   SECONDS_EACH  length of each run in seconds (default: 4)
# shellcheck source=results/compare/common.sh
. "$(dirname "$0")/common.sh"
need sysbench sysbench
need pgbench postgresql
seconds=${SECONDS_EACH:-4}

cat >"$work/sale.sql" <<'END'
BEGIN;
SELECT sold FROM stock WHERE name = 'k0' FOR UPDATE \gset
UPDATE stock SET sold = :sold + 1, commits = commits + 1 WHERE name = 'k0';
COMMIT;
END
cat >"$work/sale.lua" <<'END'
function init()
  local setup = sysbench.sql.driver():connect()
  setup:query("CREATE OR REPLACE TABLE stock (name VARBINARY(191) PRIMARY KEY, " ..
    "plain VARBINARY(191) GENERATED ALWAYS AS (name) STORED, sold BIGINT, commits BIGINT)")
  setup:query("INSERT INTO stock (name, sold, commits) VALUES ('k0', 0, 0)")
end
function thread_init()
  link = sysbench.sql.driver():connect()
  link:query("SET autocommit=0")
end
function event()
  local _, sold = link:query_row("/*M! SET STATEMENT max_statement_time=2.000 FOR */ " ..
    "SELECT @@global.read_only, sold FROM stock WHERE name='k0' FOR UPDATE")
  link:query("UPDATE stock SET sold=" .. (sold + 1) .. ", commits=commits+1 WHERE name='k0'")
  link:query("COMMIT")
end
END

postgres_peer() {
  psql -Xq "$target" -c "SET client_min_messages = error; DROP TABLE IF EXISTS stock;
    CREATE TABLE stock (name text COLLATE \"C\" PRIMARY KEY, sold bigint, commits bigint);
    INSERT INTO stock VALUES ('k0', 0, 0)"
  pgbench -n -M prepared -c 16 -T "$seconds" -f "$work/sale.sql" "$target" |
    sed -n 's/^tps = \([0-9.]*\).*/\1/p'
}

mysql_peer() {
  [[ $target =~ ^mysql://([^:]+):([^@]+)@([^:]+):([0-9]+)/(.+)$ ]] || die "cannot parse the server's URL"
  printf 'mysql-user=%s\nmysql-password=%s\nmysql-host=%s\nmysql-port=%s\nmysql-db=%s\n' \
    "${BASH_REMATCH[@]:1}" >"$work/login"
  sysbench --config-file="$work/login" --db-driver=mysql --threads=16 --time="$seconds" \
    "$work/sale.lua" run |
    awk '/total time:/ { s = $NF + 0 } /total number of events:/ { print $NF / s }'
}

environment "$(pgbench --version)" "$(sysbench --version)"
ratio_head 'lockmark / peer'
for backend in postgres mysql; do
  target=$(up $backend)
  for ((i = 0; i < ${PAIRS:-7}; ++i)); do
    peer=$("${backend}_peer")
    run ../../workloads/jobs/stock.yaml "$target" --lock $backend/for_update --hold 0s \
      --duration "${seconds}s" --set load.think=0s --set warmup=0s --set floor=0s
    echo "$peer $(value tps)"
  done >"$work/pairs"
  rates="$(cut -d' ' -f2 "$work/pairs" | median) and $(cut -d' ' -f1 "$work/pairs" | median)"
  awk '{ print $2 / $1 }' "$work/pairs" | ratio_row "$backend (median TPS: $rates)"
done
