# shellcheck shell=bash
# ./check --arm64: cross-compiles the packages and the unit tests, and runs them under QEMU. Source
# it from the repository root, after tools/suites.sh.
. deploy/debian/root.sh
. deploy/package/cross.sh

die() {
  echo "check: $1" >&2
  exit 2
}

# emulated COMMAND...: runs a command in namespaces in which arm64 programs start like native ones.
emulated() {
  tools/with-qemu "$cross_root" "$@"
}

# The build folder and the options are those of the packages, so their objects are reused.
build_arm64_unit_tests() {
  local names
  echo "== building unit tests in build/arm64"
  # shellcheck disable=SC2016  # expanded by the inner shell
  local call=(in_cross_root bash -c '. deploy/shell.sh; "$@"' bash)
  "${call[@]}" configure arm64 --fresh -DLOCKMARK_BUILD_TESTS=ON || return 1
  mapfile -t names < <(programs arm64 unit)
  "${call[@]}" build arm64 "${names[@]}"
}

arm64_tier() {
  local excluded
  if ! deploy/package/build --arch arm64; then
    record_failure "cannot build the arm64 packages"
    return
  fi
  count_step "tests/package/arm64_test.py" emulated python3 tests/package/arm64_test.py \
    build/package/arm64 "$cross_root/opt/python"
  if ! build_arm64_unit_tests; then
    record_failure "compilation failed in build/arm64"
    return
  fi
  excluded=$(grep -vE '^(#|$)' tests/not_emulated.txt | paste -sd :)
  # shellcheck disable=SC2034  # read by ctest_for
  local ctest_launcher=(emulated env "GTEST_FILTER=-$excluded")
  run_suite arm64 unit "$(nproc)"
}
