# shellcheck shell=bash
# Builds and runs sets of test programs for ./check, and counts the results. Source it from the
# repository root, after deploy/shell.sh and deploy/fuzz.sh. LABELS is a list such as "unit|server".

passed=0
failed=0
area=
share=
left_out= # names of programs, one per line
ctest_launcher=()
background_job=
scratch=$(mktemp -d)

clean_up() {
  if [ -n "$background_job" ]; then kill -- "-$background_job" 2>/dev/null || true; fi
  rm -rf "$scratch"
}
trap clean_up EXIT

# record_failure MESSAGE [COUNT]
record_failure() {
  echo "${LOCKMARK_VERSION:+$LOCKMARK_VERSION: }$1" >>"$scratch/failures"
  failed=$((failed + ${2:-1}))
}

# configure_for PRESET: sanitizer builds use clang, which is faster there and provides libFuzzer.
configure_for() {
  local options=(-DLOCKMARK_BUILD_TESTS=ON)
  case "$1" in
    dev) configure_with_clang dev -DLOCKMARK_FUZZ=ON "${options[@]}" ;;
    tsan | fuzz) configure_with_clang "$1" "${options[@]}" ;;
    mysql-client) configure_with_mysql_client "$LOCKMARK_VERSION" ;;
    *) configure "$1" "${options[@]}" ;;
  esac
}

# configure_with_mysql_client NAME@VERSION: links MySQL's client library from deploy/servers,
# together with the C library that it was built for.
configure_with_mysql_client() {
  local folder=$PWD/build/servers/$1 libraries loader
  libraries=$(dirname "$(find "$folder/usr/lib" -name libc.so.6 | head -n 1)")
  loader=$(find "$folder/usr/" -path '*/ld-linux*' -name 'ld-linux*.so.*' | head -n 1)
  PKG_CONFIG_PATH=$libraries/pkgconfig configure mysql-client \
    "-DCMAKE_EXE_LINKER_FLAGS=-Wl,--dynamic-linker=$loader,-rpath,$libraries,\
--disable-new-dtags,--allow-shlib-undefined"
}

# in_share PRESET: reads names of tests or fuzzers, and prints those that the commit $share chooses.
in_share() {
  local name
  while read -r name; do
    echo "$name $(<"build/$1/folders/$name")"
  done | tools/share.py "$share"
}

# is_shared PRESET: whether only a share of its programs runs.
is_shared() {
  [ -n "$share" ] && [[ $1 == dev || $1 == tsan ]]
}

# ctest_for PRESET LABELS OPTION...: runs ctest on the programs in $area that have one of LABELS.
ctest_for() {
  "${ctest_launcher[@]}" ctest --test-dir "build/$1" -L "^($2)\$" -L "/${area:+$area/}" "${@:3}" \
    </dev/null
}

# programs PRESET LABELS
programs() {
  ctest_for "$1" "$2" -N | sed -n 's/^ *Test *#[0-9]*: *//p' |
    if is_shared "$1"; then in_share "$1"; else grep -vxF "$left_out" || true; fi
}

# leave_out NAMES KEPT_NAMES
leave_out() {
  left_out+=$'\n'$(grep -vxF "$2" <<<"$1" || true)
}

# in_group NUMBER: reads names of tests, and prints those in this one of four groups. The tests are
# dealt out from the longest to the shortest, so the groups take about equally long.
in_group() {
  awk 'NR == FNR { seconds[$1] = $2; next } { print seconds[$1] + 0, $1 }' \
    tests/typical_seconds.txt - | sort -k 1,1nr -k 2 |
    awk -v group="$1" '(NR - 1) % 4 + 1 == group { print $2 }'
}

# keep_server_group NUMBER: leaves out the other server tests.
keep_server_group() {
  local all
  all=$(programs release server)
  leave_out "$all" "$(in_group "$1" <<<"$all")"
  echo "== server tests: group $1 of 4. To repeat only these: ./check --server-group $1"
}

# rotate PRESET LABELS: leaves out the programs with these labels, except for the share of $share.
rotate() {
  local all chosen
  all=$(programs "$1" "$2")
  chosen=$(tools/share.py "$share" <<<"$all")
  leave_out "$all" "$chosen"
  echo "== share of the ${2//|/, } tests: ${chosen//$'\n'/ }"
}

# reject_warnings PRESET: fails the check if deploy/keep-warnings has saved any. Their objects are
# removed, so the warnings return until they are fixed. Only g++'s count, because clang's vary with
# its version.
reject_warnings() {
  local file
  case "$1" in dev | tsan | fuzz) return ;; esac
  while read -r file; do
    cat "$file"
    record_failure "compiler warnings in ${file%.warnings}"
    rm -f "$file" "${file%.warnings}"
  done < <(find "build/$1" -name '*.warnings')
}

# build_suite PRESET LABELS [TARGET...]: fails if the build fails or there is nothing to run.
build_suite() {
  local preset=$1 labels=$2 names
  # shellcheck disable=SC2034  # read by build
  local build_text="Building ${area:-${2%%|*}} tests ($1)"
  if ! configure_for "$preset"; then
    record_failure "cannot configure build/$preset"
    return 1
  fi
  mapfile -t names < <(programs "$preset" "$labels")
  if [ ${#names[@]} -eq 0 ]; then
    if [ -z "$area" ]; then record_failure "no test program has the label $labels"; fi
    return 1
  fi
  if is_shared "$preset"; then echo "== share: ${names[*]}"; fi
  if ! build "$preset" "${names[@]}" "${@:3}"; then
    record_failure "the build failed in build/$preset"
    return 1
  fi
  reject_warnings "$preset"
}

# prebuild PRESET LABELS: builds silently. The later build_suite reports any error.
prebuild() {
  local names
  # The release build is already configured, and its tests are running.
  if [ "$1" != release ] && ! configure_for "$1" >/dev/null; then return 0; fi
  mapfile -t names < <(programs "$1" "$2")
  if [ ${#names[@]} -eq 0 ]; then return 0; fi
  build "$1" "${names[@]}" >/dev/null || true
}

# count_cases PRESET PROGRAM: reads PROGRAM.xml, or PROGRAM-N.xml if it ran in several processes.
# A skipped case is a failure, and so is a crash, timeout, leak or race outside of any case.
count_cases() {
  local preset=$1 program=$2 results=build/$1/results/$2 xml cases failures skipped
  xml=$(cat "$results.xml" "$results"-[0-9]*.xml 2>/dev/null || true)
  cases=$(grep -c '<testcase ' <<<"$xml" || true)
  failures=$(sed -n 's/.*<testsuites .*failures="\([0-9]*\)".*/\1/p' <<<"$xml" |
    awk '{ sum += $1 } END { print sum + 0 }')
  skipped=$(grep -cE 'result="(skipped|suppressed)"' <<<"$xml" || true)
  passed=$((passed + cases - failures - skipped))
  if [ $((failures + skipped)) -gt 0 ]; then
    record_failure "$preset $program: failed cases: $failures, skipped cases: $skipped" \
      $((failures + skipped))
    # The end of a long log is often all that a CI system shows.
    grep -m 6 -E -A 1 '^(AssertionError|[A-Za-z]*Error: |  Actual: |Expected)' <<<"$xml" |
      cut -c 1-300 | head -n 8 | sed 's/^/    /' >>"$scratch/failures" || true
  elif [ "$cases" -eq 0 ] ||
    ! grep -qs "<testcase name=\"$program\" .*status=\"run\"" "build/$preset/programs.xml"; then
    record_failure "$preset $program: crashed, timed out or failed outside a test case"
  fi
}

# timed_ctest PRESET LABELS OPTION...: starts each line with its Unix time, for test_meter.
timed_ctest() {
  local line
  ctest_for "$@" 2>&1 | while IFS= read -r line; do echo "$EPOCHSECONDS $line"; done
}

# test_meter LOG: reads $jobs of run_suite.
test_meter() {
  tools/ctest_progress.py "$1" "$jobs"
}

# show_failed_tests LOG: prints the result line and the output of each program that failed.
show_failed_tests() {
  cut -d ' ' -f 2- "$1" | awk '/^ *[0-9]+\/[0-9]+ Test +#/ { shown = !/ Passed +[0-9.]+ sec$/ }
    /^ +Start +[0-9]+: |^[0-9]+% tests passed/ { shown = 0 }
    shown && NF'
  echo "Full log: $(realpath "$1")"
}

# run_suite PRESET LABELS JOBS: runs the programs that build_suite has built.
run_suite() {
  local preset=$1 labels=$2 jobs=$3 start=$SECONDS failed_before=$failed program names selection
  local text="Running ${area:-${labels%%|*}} tests ($preset)"
  local log=build/logs/test-$preset-${labels%%|*}${LOCKMARK_VERSION:+-$LOCKMARK_VERSION}
  names=$(programs "$preset" "$labels")
  selection=("$preset" "$labels" -R "^(${names//$'\n'/|})\$")
  rm -rf "build/$preset/results" "build/$preset/programs.xml"
  ctest_for "${selection[@]}" --show-only=json-v1 >"$log.plan"
  GTEST_OUTPUT="xml:$PWD/build/$preset/results/" \
    with_progress "$text" test_meter "$log" timed_ctest "${selection[@]}" -j "$jobs" \
    --output-on-failure --no-label-summary --output-junit "$PWD/build/$preset/programs.xml" || true
  sed -nE "s|^[0-9 ]+/[0-9]+ Test +#[0-9]+: ([^ ]+) .* ([0-9.]+) sec.*|\2 $preset \1|p" "$log" \
    >>"$scratch/times"
  for program in $names; do count_cases "$preset" "$program"; done
  if [ "$failed" -eq "$failed_before" ]; then
    echo "$text: done in $(elapsed "$start")"
  else
    echo "$text: failed after $(elapsed "$start")"
    show_failed_tests "$log"
  fi
}

# suite PRESET LABELS JOBS [TARGET...]
suite() {
  if build_suite "$1" "$2" "${@:4}"; then run_suite "$1" "$2" "$3"; fi
}

# in_background COMMAND...: runs at the lowest priority, on the CPU time that waiting tests leave
# unused. The job has its own process group, so that clean_up can stop all of it.
in_background() {
  set -m
  { renice -n 19 -p "$BASHPID" >/dev/null; "$@"; } >"$scratch/background" 2>&1 </dev/null &
  background_job=$!
  set +m
}

# prebuild_meter: reads $prebuilt_preset of join_prebuild.
prebuild_meter() {
  build_meter "build/logs/build-$prebuilt_preset"
}

# join_prebuild PRESET: waits for a job that ends with prebuild.
join_prebuild() {
  local prebuilt_preset=$1
  join_background "Building more tests ($1)" prebuild_meter
}

# join_background TEXT [METER]: waits for the job, prints its output and returns its status.
join_background() {
  local status=0
  with_progress "$1" "${2:-no_meter}" "$scratch/waiting" \
    tail --pid="$background_job" --sleep-interval=0.2 --follow /dev/null
  wait "$background_job" || status=$?
  background_job=
  cat "$scratch/background"
  return "$status"
}

# print_summary: fails if any test failed, or if no test ran.
print_summary() {
  if [ $((passed + failed)) -eq 0 ]; then record_failure "no tests were selected"; fi
  if [ -s "$scratch/times" ]; then
    echo "== slowest test programs"
    sort -rn "$scratch/times" | awk 'NR <= 10 { printf "%7.1f s  %s %s\n", $1, $2, $3 }'
  fi
  if [ "$failed" -gt 0 ]; then
    echo "== failures"
    cat "$scratch/failures"
  fi
  echo "== took $(elapsed 0)"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}
