# shellcheck shell=bash
# Functions that tell lockmark which code a client loads besides its local sources. lockmark makes
# the fingerprint from these lines, whose fields are separated by tabs:
#
#   dependency NAME VERSION PATH...   a library with its files or folders. VERSION may be empty, and
#                                     is enough for a library whose contents cannot change.
#   gap REASON                        why the list may be incomplete
#
# Only PATH may differ between two machines that have the same code.

dependency() {
  local IFS=$'\t'
  printf 'dependency\t%s\n' "$*"
}

gap() {
  printf 'gap\t%s\n' "$1"
}

# class_path_entries CLASS_PATH: prints its existing jars and folders.
class_path_entries() {
  local entries path jar
  IFS=: read -ra entries <<<"$1"
  for path in "${entries[@]}"; do
    if [[ /$path = */\* ]]; then
      for jar in "${path%\*}"*.jar; do if [ -f "$jar" ]; then echo "$jar"; fi; done
    elif [ -e "$path" ]; then
      echo "$path"
    fi
  done
}

# class_path_files CLASS_PATH: prints its jars, and the classes in its folders.
class_path_files() {
  local path
  class_path_entries "$1" | while IFS= read -r path; do
    if [ -f "$path" ]; then
      echo "$path"
    elif [ ! "$path" -ef ~ ]; then
      timeout 5 find "$path/" -name '.?*' -prune -o -name '*.class' -print 2>/dev/null || true
    fi
  done
}

describe_class_path() {
  local path
  class_path_entries "$1" | while IFS= read -r path; do
    if [ -d "$path" ]; then
      dependency classes "" "$path"
    else
      dependency "${path##*/}" "" "$path"
    fi
  done
}

# describe_jar FILE: lists the Class-Path in its manifest.
describe_jar() {
  local jar manifest=META-INF/MANIFEST.MF text scratch entries
  jar=$(readlink -f -- "$1")
  if command -v unzip >/dev/null; then
    text=$(unzip -p "$jar" $manifest) || text=
  else
    scratch=$(mktemp -d)
    text=$(cd "$scratch" && jar xf "$jar" $manifest && cat $manifest) || text=
    rm -rf "$scratch"
  fi
  if [ -z "$text" ]; then gap "the manifest of ${1##*/} could not be read"; fi
  text=${text//$'\r'/}
  read -ra entries <<<"$(sed -n 's/^Class-Path: //p' <<<"${text//$'\n' /}")"
  for text in "${entries[@]}"; do
    if [[ $text != /* ]]; then text=${jar%/*}/$text; fi
    describe_class_path "${text//%20/ }"
  done
}

# describe_program FILE: lists the shared libraries of an executable. Those of the operating system
# vary between machines that run the same client, so they are only named.
describe_program() {
  local library path
  if [ "$(head -c 4 -- "$1" | tr -d '\0')" != $'\x7fELF' ]; then
    gap "${1##*/} is a script, which can start other code"
    return
  fi
  if ! command -v ldd >/dev/null; then
    gap "ldd is not installed, so the shared libraries of ${1##*/} are unknown"
    return
  fi
  { ldd "$1" 2>/dev/null || true; } | sed -n 's/^\s*\(\S*\) => \(.*\) (0x.*/\1 \2/p' |
    while read -r library path; do
      case "${library%%.so*}:$path" in
        libc:* | libm:* | libdl:* | librt:* | libpthread:* | libresolv:* | libgcc_s:*) ;;
        libstdc++:* | *ld-linux* | libc.musl*) ;;
        *:/lib/* | *:/lib64/* | *:/usr/lib/* | *:/usr/lib64/*)
          gap "${1##*/} uses the system's $library"
          ;;
        *) dependency "$library" "" "$path" ;;
      esac
    done
}
