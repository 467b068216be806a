# shellcheck shell=bash
# Runs long commands with their output in a log, and shows their progress. Sourced by shell.sh.
#
# A meter is a function that takes the path of the log, and prints "DONE TOTAL [REMARK]". DONE and
# TOTAL are integers in a unit that is proportional to time. TOTAL is 0 if the meter cannot tell.

# The seconds between two lines of progress, if the output is not a terminal.
progress_log_interval=30
# Below this percentage, the finished work is too small a sample for an estimate.
progress_min_percent=3

# duration_text SECONDS: prints a text such as 1m05s or 12s.
duration_text() {
  if [ "$1" -ge 60 ]; then printf '%dm%02ds' $(($1 / 60)) $(($1 % 60)); else printf '%ds' "$1"; fi
}

# elapsed SINCE: prints the time since bash's SECONDS had this value.
elapsed() {
  duration_text $((SECONDS - $1))
}

# time_left_text SECONDS
time_left_text() {
  if [ "$1" -gt 80 ]; then
    echo "about $((($1 + 30) / 60 > 2 ? ($1 + 30) / 60 : 2)) min left"
  else
    echo "about $(($1 / 10 * 10 + 10)) s left"
  fi
}

# show_progress TEXT METER LOG: shows progress until its standard input is closed.
show_progress() {
  local start=$SECONDS printed=$SECONDS first='' percent=0 tick=5 on_terminal=false
  local finished total remark line work
  if [ -t 1 ] && [ "${TERM:-dumb}" != dumb ]; then on_terminal=true tick=1; fi
  if [ "$tick" -gt "$progress_log_interval" ]; then tick=$progress_log_interval; fi
  while kill -0 $$ 2>/dev/null; do
    read -r finished total remark <<<"$("$2" "$3" 2>/dev/null </dev/null)"
    # Work that was finished before the start says nothing about the speed.
    first=${first:-${finished:-0}}
    line="$1: $(elapsed "$start")"
    if [ "${total:-0}" -gt 0 ]; then
      work=$((finished - first))
      percent=$((99 * finished / total > percent ? 99 * finished / total : percent))
      line+=", $percent%"
      if [ $((100 * work / total)) -ge "$progress_min_percent" ]; then
        line+=", $(time_left_text $(((SECONDS - start) * (total - finished) / work)))"
      fi
    fi
    line+=${remark:+ ($remark)}
    if $on_terminal; then
      # Line wrapping is off while it prints, so that a narrow terminal also shows one line.
      printf '\r\e[?7l%s\e[K\e[?7h' "$line"
    elif [ $((SECONDS - printed)) -ge "$progress_log_interval" ]; then
      echo "$line"
      printed=$SECONDS
    fi
    read -r -t "$tick" || [ $? -gt 128 ] || break
  done
  if $on_terminal; then printf '\r\e[K'; fi
}

# with_progress TEXT METER LOG COMMAND...: runs the command in a subshell, and returns its status.
with_progress() {
  mkdir -p "$(dirname "$3")"
  : >"$3"
  # The subshell keeps the pipe open until the command ends.
  ( ("${@:4}") >"$3" 2>&1 </dev/null && exit 0 ) | show_progress "$1" "$2" "$3"
  return "${PIPESTATUS[0]}"
}

# show_first_error LOG: prints the first error with its context, or else the end of the log.
show_first_error() {
  local lines
  # Leaves out Ninja's and apt's progress, and the command that Ninja prints after FAILED.
  lines=$(sed -E '/^(\[[0-9]+\/[0-9]+\] |(dl|pm)status:)/d; /^FAILED: /{n;d;}' "$1")
  grep -a -m 1 -B 4 -A 12 -E '(^| )[Ee]rror[: ]|^E: |undefined reference' <<<"$lines" ||
    tail -n 16 <<<"$lines"
  echo "Full log: $(realpath "$1")"
}

# run_logged TEXT METER LOG COMMAND...: shows the progress, then the duration or the first error.
run_logged() {
  local start=$SECONDS
  if with_progress "$@"; then
    echo "$1: done in $(elapsed "$start")"
    return 0
  fi
  echo "$1: failed after $(elapsed "$start")"
  show_first_error "$3"
  return 1
}

# quietly LOG COMMAND...: runs a short command, and prints nothing unless it fails.
quietly() {
  mkdir -p "$(dirname "$1")"
  if "${@:2}" >"$1" 2>&1 </dev/null; then return 0; fi
  show_first_error "$1"
  return 1
}

# The meter for commands that report no progress.
no_meter() {
  true
}

# The meter for apt-get with APT::Status-Fd=1. The download counts as a third of the work.
apt_meter() {
  awk -F : '$1 == "dlstatus" { done = $3 }
    $1 == "pmstatus" { done = 100 + 2 * ($3 ~ /^[0-9.]+$/ ? $3 : $4) }
    { remark = /^Waiting for cache lock/ ? " waiting for another package manager" : "" }
    END { printf "%d 300%s\n", done, remark }' "$1"
}

# plan_build FOLDER [TARGET...]: prints the steps that Ninja will take, each after its weight.
#
# Counting steps would mislead, because a few unity batches take most of the time. A batch weighs
# the kilobytes of its sources, or more if it is fully optimized or has GoogleTest's macros. The
# other weights are typical values in the same unit.
plan_build() {
  local action file weight size
  # Under its own name, the manifest would make a dry run stop at "Re-running CMake".
  ninja -C "$1" -n -f /dev/stdin "${@:2}" <<<'include build.ninja' 2>/dev/null |
    sed -nE 's/^\[[0-9]+\/[0-9]+\] //p' | while read -r action; do
    case "$action" in
      *.gch | *.pch) weight=150 ;;
      *' CXX object '*Unity/*)
        file=$1/${action##* }
        size=$(sed -n 's/^#include "\(.*\)"$/\1/p' "${file%.o}" | xargs -r -d '\n' cat | wc -c)
        weight=$((20 + size / 1024))
        case "$action" in
          *_O[23].dir/*) weight=$((2 * weight)) ;;
          *_test.dir/* | *_tests.dir/*) weight=$((5 * weight / 2)) ;;
        esac
        ;;
      *.pb.cc.o) weight=100 ;;
      *) weight=2 ;;
    esac
    echo "$weight $action"
  done 2>/dev/null
}

# The meter for Ninja, in seconds. LOG ends in "build-PRESET", and LOG.plan is from plan_build.
# The durations of the finished steps give the seconds per weight, and so the total time.
# Unlike the share of finished steps, this also moves while the large batches compile.
build_meter() {
  awk -v jobs="$(nproc)" -v done=$((EPOCHSECONDS - $(date -r "$1.plan" +%s))) '
    FILENAME == ARGV[1] {
      weight[$NF] = $1; all += $1
      if ($1 > largest) largest = $1
      next
    }
    FILENAME == ARGV[2] { took[$4] = ($2 - $1) / 1000; next }
    /^\[/ && ($NF in weight) && ($NF in took) { finished += weight[$NF]; seconds += took[$NF] }
    END {
      # Small steps say little about the speed of the large ones.
      if (100 * finished < all || finished == 0) { print done, 0; exit }
      total = seconds / finished * (all / jobs > largest ? all / jobs : largest)
      printf "%d %d\n", done, (total > done ? total : 0)
    }' "$1.plan" "build/${1##*/build-}/.ninja_log" "$1"
}
