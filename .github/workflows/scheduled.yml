# Runs every test, including those of which .ci/run takes only a share.
name: All tests

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: check ${{ matrix.options }}
    strategy:
      fail-fast: false
      matrix:
        options: [--all, --debian-13, --arm64, --containers, --launchers, --versions, --fuzz 60]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # Tests create namespaces and chroots, and need an init process to reap stopped servers.
      options: --privileged --init --shm-size 2g
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-go@v6
        with:
          go-version-file: clients/examples/go.work
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: deploy/toolchain /
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ./check ${{ matrix.options }}
