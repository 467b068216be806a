# shellcheck shell=bash disable=SC2154  # build sets the variables
# Functions for the builders of all languages.

# The exit status of a builder that could not download the library itself.
download_failed=3

fail() {
  echo "$*" >&2
  exit 2
}

fail_download() {
  echo "$*" >&2
  exit $download_failed
}

need() {
  local tool
  for tool in "$@"; do
    command -v "$tool" >/dev/null || fail "$tool is not installed or not on PATH"
  done
}

# copy SOURCE... DESTINATION: makes writable copies, because this folder may be read-only.
copy() {
  cp -R --no-preserve=mode "$@"
}

# files_in FOLDER: prints the relative path of each file in it, in a fixed order.
files_in() {
  find "$1" -name __pycache__ -prune -o -type f -printf '%P\n' | LC_ALL=C sort
}

# digest_folder FOLDER: prints the name and the digest of each file in it.
digest_folder() {
  files_in "$1" | (cd "$1" && xargs -d '\n' sha256sum --)
}

# copy_folder FOLDER DESTINATION: copies its files into an existing folder.
copy_folder() {
  files_in "$1" | (cd "$1" && xargs -d '\n' cp --no-preserve=mode --parents -t "$2" --)
}

# write_adapter: writes the program that lockmark starts, with the commands on standard input.
# They can refer to the client's folder as $here.
write_adapter() {
  # shellcheck disable=SC2016  # the adapter expands this
  { printf '#!/bin/sh\nhere=${0%%/*}\n'; cat; } >"$to/adapter"
  chmod 755 "$to/adapter"
}
