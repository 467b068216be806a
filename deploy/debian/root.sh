# shellcheck shell=bash
# A bare Debian in a folder: how it is made, and how something is run in it. Sourced by
# the scripts that need a chroot, which say what is wrong by their own `die`; does nothing by
# itself.

# check_root_needs PROGRAM...: what making and entering one takes, and these programs.
check_root_needs() {
  local program
  [ "$(id -u)" -eq 0 ] || die "creating a chroot requires root; run this script with sudo"
  for program in debootstrap unshare "$@"; do
    command -v "$program" >/dev/null || die "$program is required but was not found in PATH"
  done
}

# take ROOT PATH: as it is here, where it is.
take() {
  if [ ! -e "$2" ]; then return 0; fi
  mkdir -p "$1$(dirname "$2")"
  cp -aL "$2" "$1$(dirname "$2")/"
}

# mirror_of_apt: where this machine's packages come from.
mirror_of_apt() {
  local mirror
  # shellcheck disable=SC2016  # for apt
  mirror=$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' | head -n 1)
  [ -n "$mirror" ] || die "cannot find an apt mirror; run 'apt-get update' first"
  echo "$mirror"
}

# local_apt_settings: prints the paths of this machine's apt settings that no package provides.
local_apt_settings() {
  local settings
  for settings in /etc/apt/apt.conf.d/*; do
    if [ -f "$settings" ] && ! dpkg-query -S "$settings" >/dev/null 2>&1; then
      echo "$settings"
    fi
  done
}

# make_root RELEASE ROOT: that release and nothing else, in place of what was there; with this
# machine's apt mirror, settings of package managers, and certificates.
make_root() {
  local release=$1 root=$2 mirror path settings
  mirror=$(mirror_of_apt)
  [ -e "/usr/share/debootstrap/scripts/$release" ] ||
    die "debootstrap does not support the release '$release'"

  # Mounts live and die in the namespace of what runs in the root, so nothing else is mounted here.
  rm -rf --one-file-system "$root"
  mkdir -p "$root" build/logs
  echo "== creating a minimal Debian $release chroot"
  debootstrap --variant=minbase --include=ca-certificates "$release" "$root" "$mirror" \
    >"build/logs/debootstrap-$release" 2>&1 ||
    die "debootstrap failed; see build/logs/debootstrap-$release"

  for path in /usr/local/share/ca-certificates /etc/resolv.conf /etc/hosts /etc/npmrc \
    /usr/etc/npmrc /etc/pip.conf /root/.npmrc /root/.config/go /root/.m2/settings.xml; do
    take "$root" "$path"
  done
  for settings in $(local_apt_settings); do take "$root" "$settings"; done
  chroot "$root" update-ca-certificates >/dev/null 2>&1
}

# in_root ROOT FOLDER COMMAND...: runs it there, in namespaces of its own: what it mounts or leaves
# running is gone when it ends. It uses pivot_root, because a process in a chroot cannot create user
# namespaces, which some tests need.
in_root() {
  # shellcheck disable=SC2016  # for the shells there
  env -u LOCKMARK_INTEROP HOME=/root unshare --mount --pid --fork --kill-child bash -eu -c '
    root=$1
    export folder=$2
    shift 2
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    mount --rbind /sys "$root/sys"
    mount -t tmpfs tmpfs "$root/tmp"
    cd "$root"
    pivot_root . .
    hash -r
    umount --lazy .
    exec sh -c "cd \"\$folder\" && exec \"\$@\"" sh "$@"' bash "$@"
}

# ensure_root RELEASE ROOT: creates the chroot unless a complete one exists.
ensure_root() {
  if [ -e "$2/usr" ]; then return 0; fi
  make_root "$1" "$2.part"
  mv "$2.part" "$2"
}

# in_root_with_tree ROOT [NAME=VALUE]... COMMAND...: runs it in the chroot, where the current
# folder has the same path. The host's choice of compiler and its PATH do not apply.
in_root_with_tree() {
  # shellcheck disable=SC2016  # expanded by the inner shell
  env -u CC -u CXX -u TMPDIR HOME=/root LC_ALL=C.UTF-8 \
    PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    unshare --mount --pid --fork --kill-child bash -eu -c '
      mount -t proc proc "$0/proc"
      mount --rbind /dev "$0/dev"
      mkdir -p "$0$PWD"
      mount --bind "$PWD" "$0$PWD"
      exec chroot "$0" env -C "$PWD" "$@"' "$@"
}
