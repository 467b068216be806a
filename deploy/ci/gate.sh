#!/usr/bin/env bash
# Checks this working tree for performance regressions against another revision of lockmark.
# Builds both, compares them on local servers and saves the results in build/gate.
#
#   deploy/ci/gate.sh --quick REVISION    measure for one to three minutes
#   deploy/ci/gate.sh --full REVISION     measure for up to ten minutes, and check more locks
#
# Exit status: 0 no regression, 1 regression, 2 the comparison could not run, 3 inconclusive.
# On shared CI runners, treat status 3 as a warning.
set -eu
cd "$(dirname "$0")/../.."
. deploy/shell.sh

case "${1:-}" in
  --quick | --full) depth=$1 ;;
  *) echo "Usage: deploy/ci/gate.sh --quick|--full REVISION" >&2; exit 2 ;;
esac
revision=${2:?specify the baseline revision, such as origin/main}
out=build/gate
baseline=$PWD/build/gate-baseline
summary=$out/summary.md
counts=commands_per_acquire,round_trips_per_acquire
mkdir -p "$out"
: >"$summary"

# shellcheck disable=SC2154  # defined in shell.sh
missing=$(missing_packages "${build_packages[@]}" "${server_packages[@]}")
# shellcheck disable=SC2086  # package names contain no spaces
if [ -n "$missing" ]; then install_packages $missing || exit 2; fi

rm -rf "$baseline"
git worktree prune
git worktree add --detach "$baseline" "$revision" >/dev/null || exit 2
(cd "$baseline" && . deploy/shell.sh && configure release && build release lockmark) || exit 2
(configure release && build release lockmark) || exit 2
lockmark=build/release/bin/lockmark

status=0
# Keeps the most severe exit status, in the order 1, 2, 3, 0.
remember() {
  local gravity=(0 3 2 1)
  if [ "${gravity[$1]:-2}" -gt "${gravity[$status]}" ]; then status=$1; fi
}

# gate NAME ARGUMENTS...: runs one comparison of the two builds.
gate() {
  local name=$1 ended=0
  shift
  "$lockmark" gate "$@" --baseline "with=$baseline/build/release/bin/lockmark" \
    --format md --out "$out" --junit "$out/$name.xml" --history "$out/history.jsonl" \
    --bencher-json "$out/$name.bencher.json" --bmf-version 1 \
    >>"$summary" || ended=$?
  if [ "$ended" = 2 ]; then printf '### %s could not be measured\n\n' "$name" >>"$summary"; fi
  remember "$ended"
}

# Two clients alternate and hold the lock for 2 ms each. This load tolerates noisy machines.
gate timings contended "$depth" --on local:redis --set lock=redis/redisson_fair \
  --set load.instances=2 --set load.clients=1 --set load.think=0s --set hold=2ms

# Command counts do not depend on the machine, so one pair of short runs per lock is enough.
locks='redis/lua zookeeper/sequential mysql/for_update'
if [ "$depth" = --full ]; then
  locks=$("$lockmark" list --format json | grep -o '"lock": *"[a-z]*/[^"]*"' | cut -d'"' -f4 |
    grep -E '^(redis|zookeeper|mysql)/' | grep -vE '/(atomic_update|no_lock)$')
fi
for lock in $locks; do
  form=${lock%%/*}
  case "$lock" in redis/redlock | redis/redisson_red | redis/sharded) form=redis-independent ;; esac
  gate "counts-${lock//\//-}" uncontended --on "local:$form" --set "lock=$lock" \
    --metrics "$counts" --block 1s --quiet
done

git worktree remove --force "$baseline"
cat "$summary"
exit "$status"
