# shellcheck shell=bash
# What quickstart and check have in common: the packages of Debian 12 and 13 that lockmark needs,
# how they come onto a machine, and how it is built. Sourced; does nothing by itself. Removes no
# package.
. "$(dirname "${BASH_SOURCE[0]}")/progress.sh"

build_packages=(
  cmake ninja-build g++ pkg-config
  libasio-dev libssl-dev libzookeeper-st-dev libsasl2-dev libmariadb-dev libpq-dev
  libfmt-dev libyaml-cpp-dev nlohmann-json3-dev libcli11-dev zlib1g-dev
  prometheus-cpp-dev libcurl4-openssl-dev
  libnghttp2-dev libprotobuf-dev protobuf-compiler libgrpc++-dev protobuf-compiler-grpc
  libjs-chart.js libkainjow-mustache-dev libcsv-dev libutf8proc-dev libboost-dev
)
# The portable packages bundle the SASL plugins.
packaging_packages=(dpkg-dev file git libsasl2-modules libsasl2-modules-gssapi-mit)
# MariaDB's core packages are its programs without its system service. mariadb-install-db needs
# my_print_defaults, which is in mariadb-client-core. PostgreSQL has no such package: its own makes
# a data directory, which stays unused. openssl makes the certificates of local servers.
server_packages=(
  redis-server
  libzookeeper-java libslf4j-java libnetty-java default-jre-headless
  libsasl2-modules libsasl2-modules-gssapi-mit
  mariadb-server-core mariadb-client-core galera-4
  etcd-server etcd-client postgresql pgbouncer
  openssl
)
# HdrHistogram's own reader, to which our histogram files are held.
# Python runs the adapter that drivers/exec/README.md shows, tests the dashboards, and drives
# Chromium, which opens HTML reports. Prometheus (with promtool) and its Pushgateway read what
# lockmark exports. tmux is the terminal in which progress is looked at; xmllint, groff, fish and
# zsh read what is written for them. mold links the test programs. git is what ./release works on.
# HAProxy, twemproxy (nutcracker) and stunnel stand in for the proxies of production clusters.
# MIT Kerberos provides a KDC for logins to ZooKeeper. mariadb-client has mariadb-binlog.
# PyMySQL and psycopg2 are the plain SQL clients. PyMySQL needs cryptography to log in to MySQL.
test_packages=(
  libgtest-dev libgmock-dev libbenchmark-dev
  libhdrhistogram-java python3 chromium prometheus prometheus-pushgateway
  tmux libxml2-utils groff-base fish zsh mold git procps
  haproxy pgpool2 nutcracker stunnel4 python3-redis
  krb5-kdc krb5-admin-server krb5-user faketime mariadb-client
  python3-pymysql python3-cryptography python3-psycopg2
)
# What fetches, builds and runs the real lock clients in clients/ and the checkers of
# deploy/schema, as package:program. Where the program is on PATH, the package is not missing: a
# newer node, go or java may be there.
interop_packages=(
  maven:mvn default-jdk-headless:javac nodejs:node npm:npm golang-go:go
  python3-kazoo python3-pip ca-certificates
)
# What starts agents on other machines.
launcher_packages=(
  openssh-server openssh-client openmpi-bin slurmctld slurmd slurm-client munge
)
# A clang with libFuzzer, which g++ has not. A newer one on PATH is preferred to it.
fuzz_packages=(clang-22 libclang-rt-22-dev)
lint_packages=(
  clang-tidy-22 clang-format-22 shellcheck python3-pip golang-go:go nodejs:node npm:npm
  ca-certificates
)

# missing_packages NAME[:PROGRAM]...: prints those that are not installed, in one line.
missing_packages() {
  local name missing=()
  for name in "$@"; do
    case "$name" in
      *:*) if command -v "${name#*:}" >/dev/null; then continue; fi ;;
    esac
    name=${name%%:*}
    # shellcheck disable=SC2016  # ${...} is for dpkg-query
    if [ "$(dpkg-query -W -f='${db:Status-Status}' "$name" 2>/dev/null)" != installed ]; then
      missing+=("$name")
    fi
  done
  printf '%s' "${missing[*]}"
}

# download_megabytes NAME...: what apt would download for them; nothing where it cannot say.
download_megabytes() {
  LC_ALL=C apt-get --print-uris --yes install --no-install-recommends "$@" 2>/dev/null |
    awk '/^\x27/ { sum += $3 } END { if (sum > 0) printf "%.0f\n", sum / 1e6 + 0.5 }' || true
}

update_package_lists() {
  local sudo=()
  if [ "$(id -u)" -ne 0 ] && command -v sudo >/dev/null; then sudo=(sudo); fi
  "${sudo[@]}" apt-get -qq update
}

# install_packages NAME...: installs them, as root or by sudo. apt's log is kept if it fails.
install_packages() {
  local sudo=() log
  if [ "$(id -u)" -ne 0 ]; then
    if ! command -v sudo >/dev/null; then
      echo "Cannot install packages: you are not root and there is no sudo. As root, run:" >&2
      echo "  apt-get install --no-install-recommends $*" >&2
      return 1
    fi
    sudo=(sudo)
    # Any password prompt must come before the progress line.
    sudo true || return 1
  fi
  log=$(mktemp --tmpdir lockmark-apt.XXXXXX)
  run_logged "Installing packages" apt_meter "$log" install_without_services "$@" || return 1
  rm -f "$log"
}

# Debian starts a service as soon as its package is installed, here Redis on its default port; but
# lockmark starts its own servers. Debian's way to forbid it is a policy-rc.d that exits with 101.
# One that exists already is the administrator's, and stays. Needs a subshell, for the trap's sake.
install_without_services() {
  local policy=/usr/sbin/policy-rc.d
  local apt=("${sudo[@]}" env DEBIAN_FRONTEND=noninteractive
    apt-get -q -o DPkg::Lock::Timeout=300)
  "${apt[@]}" update || return 1
  if [ ! -e "$policy" ] && [ ! -L "$policy" ]; then
    # shellcheck disable=SC2064  # the values of now
    trap "${sudo[*]} rm -f $policy" EXIT
    printf '#!/bin/sh\nexit 101\n' | "${sudo[@]}" tee "$policy" >/dev/null || return 1
    "${sudo[@]}" chmod 755 "$policy" || return 1
  fi
  # MariaDB's packages conflict with MySQL's, which apt would otherwise remove without asking.
  "${apt[@]}" -o APT::Status-Fd=1 install --yes --no-remove --no-install-recommends "$@" || return 1
  # Nor at the next boot, where systemd is the one that boots. Only for what was installed just now.
  local service
  for service in redis-server etcd postgresql pgbouncer prometheus prometheus-pushgateway \
    haproxy pgpool2 nutcracker stunnel4 openssh-server:ssh munge slurmctld slurmd \
    krb5-kdc krb5-admin-server; do
    case " $* " in
      *" ${service%:*} "*)
        if [ -d /run/systemd/system ]; then
          "${sudo[@]}" systemctl disable "${service#*:}" || return 1
        fi
        ;;
    esac
  done
}

# configure PRESET [OPTION...]: ccache is used where it is, but it cannot do without a home
# directory.
configure() {
  local preset=$1 launcher=$PWD/deploy/keep-warnings
  shift
  if [ -n "${HOME:-}" ] && command -v ccache >/dev/null; then launcher+=';ccache'; fi
  quietly "build/logs/configure-$preset" cmake --preset "$preset" \
    "-DCMAKE_C_COMPILER_LAUNCHER=$launcher" "-DCMAKE_CXX_COMPILER_LAUNCHER=$launcher" \
    -DLOCKMARK_UNITY=50 -DLOCKMARK_WERROR=OFF "-DLOCKMARK_MERGE=${LOCKMARK_MERGE:-AUTO}" "$@"
}

# build PRESET [TARGET...]: without a target, everything. $build_text names it in the progress line.
build() {
  local preset=$1 log=build/logs/build-$1
  shift
  # These settings let ccache handle precompiled headers, and share objects between checkouts. The
  # locale is part of its key, so every caller must have the same one.
  local -x CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1 LANG=C.UTF-8 LC_ALL=C.UTF-8
  local -x CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
  local command=(cmake --build --preset "$preset" --parallel "$(nproc)")
  if [ $# -gt 0 ]; then command+=(--target "$@"); fi
  local -x NINJA_STATUS='[%f/%t] '
  mkdir -p build/logs
  plan_build "build/$preset" "$@" >"$log.plan"
  if run_logged "${build_text:-Building lockmark}" build_meter "$log" "${command[@]}"; then
    return 0
  fi
  if grep -q 'Killed signal terminated program' "$log"; then
    echo "The compiler may have run out of memory. To need less, set LOCKMARK_MERGE=OFF."
  fi
  return 1
}
