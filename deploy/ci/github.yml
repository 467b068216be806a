# Copy this file to .github/workflows/gate.yml. It runs the quick gate for pull requests and the
# full gate every night. The results appear in the job summary.
name: gate
on:
  pull_request:
  schedule:
    - cron: "17 3 * * *"
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 60
    steps:
      - name: Install Git
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: deploy/toolchain /
      - name: Gate
        shell: bash
        env:
          # Nightly runs have no base branch, so they use the commit from one week ago.
          BASELINE: ${{ github.base_ref && format('origin/{0}', github.base_ref) || '' }}
          DEPTH: ${{ github.event_name == 'schedule' && '--full' || '--quick' }}
        run: |
          git config --global --add safe.directory "$PWD"
          if [ -z "$BASELINE" ]; then
            BASELINE=$(git rev-list -1 --before='1 week ago' HEAD)
            [ -n "$BASELINE" ] || BASELINE=$(git rev-list --max-parents=0 HEAD | tail -1)
          fi
          status=0
          deploy/ci/gate.sh "$DEPTH" "$BASELINE" || status=$?
          # Status 3 means inconclusive. Shared runners can be noisy, so only warn.
          if [ "$status" = 3 ]; then echo '::warning::the gate is inconclusive'; status=0; fi
          exit "$status"
      - name: Summary
        if: always()
        shell: bash
        run: if [ -f build/gate/summary.md ]; then cat build/gate/summary.md >> "$GITHUB_STEP_SUMMARY"; fi
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: gate
          path: build/gate
