# shellcheck shell=bash
# The chroot in which lockmark is cross-compiled for arm64. It has the cross compiler, the arm64
# libraries and QEMU, so the host needs no foreign packages. Source this file from the repository
# root, after deploy/shell.sh and deploy/debian/root.sh. The caller defines `die`.

cross_release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
cross_root=$PWD/build/debian/cross-arm64-$cross_release

# in_cross_root COMMAND...: runs it in the chroot, where the source tree has the same path.
in_cross_root() {
  in_root_with_tree "$cross_root" DEB_HOST_ARCH=arm64 \
    PKG_CONFIG_LIBDIR=/usr/lib/aarch64-linux-gnu/pkgconfig:/usr/share/pkgconfig \
    CMAKE_CXX_COMPILER_LAUNCHER=ccache CCACHE_DIR=/root/ccache \
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime "$@"
}

# prepare_cross_root: creates the chroot if it is missing, and updates its packages.
prepare_cross_root() {
  [ "$(dpkg --print-architecture 2>/dev/null)" = amd64 ] ||
    die "cross-compiling for arm64 requires Debian on x86-64"
  check_root_needs
  ensure_root "$cross_release" "$cross_root"
  deploy/toolchain "$cross_root" arm64
  # The host's Debian suites include the security updates, which the bundled libraries need.
  # shellcheck disable=SC2016  # expanded by apt
  apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Created-By: Packages' \
    'Origin: Debian' | sort -u >"$cross_root/etc/apt/sources.list"
  echo "== updating the cross compiler and the arm64 libraries"
  quietly build/logs/cross-tools in_cross_root deploy/package/cross-tools "$(mirror_of_apt)" ||
    die "cannot install the cross compiler; see build/logs/cross-tools"
}
