# shellcheck shell=bash disable=SC2154  # launch and go.sh set the variables
# Finds the files, the module and the workspace of a Go adapter.
# lockmark embeds this file and calls print_go_package; see drivers/exec/CMakeLists.txt.

# folder_with NAME: prints the nearest folder from $folder upward that has this file.
folder_with() {
  local candidate=$folder
  while [ -n "$candidate" ] && [ ! -f "$candidate/$1" ]; do candidate=${candidate%/*}; done
  echo "$candidate"
}

# quoted TEXT: prints a string for JSON or go.work.
quoted() {
  local text=${1//\\/\\\\}
  echo "\"${text//\"/\\\"}\""
}

is_standalone() {
  grep -qE '^//go:build ignore\s*$' "$1"
}

# unless_program FILE...: prints the files, unless they are another program.
unless_program() {
  if [ $# -gt 0 ] && ! grep -qE '^func main\s*\(' "$@"; then printf '%s\0' "$@"; fi
}

# Prints the other files of the adapter's package, for all platforms. A folder may also hold the
# project's own command, or several adapters of one file each.
print_go_package() {
  local sibling regular=() standalone=()
  while IFS= read -rd '' sibling; do
    if [[ $sibling = "$file" || $sibling = *_test.go ]]; then continue; fi
    if is_standalone "$sibling"; then standalone+=("$sibling"); else regular+=("$sibling"); fi
  done < <(grep -lsZE -D skip '^package main\b' "$folder"/[!_]*.go)
  unless_program "${regular[@]}"
  if is_standalone "$file"; then unless_program "${standalone[@]}"; fi
}

# Prints the files to compile. go ignores the build constraints of files on its command line.
adapter_files() {
  local sibling
  echo "$file"
  print_go_package | while IFS= read -rd '' sibling; do
    if is_standalone "$sibling" || ! is_ignored "$sibling"; then echo "$sibling"; fi
  done
}

is_ignored() {
  GO111MODULE=off GOFLAGS=$(go env GOFLAGS | grep -o -e '-tags=\S*') \
    go list -e -find -f '{{join .IgnoredGoFiles "\n"}}' . 2>/dev/null |
    grep -xF -- "${1##*/}" >/dev/null
}

# Prints the folder of each module in go.work.
workspace_modules() {
  local path
  go work edit -json "$workspace" | sed -n 's/^\s*"DiskPath": "\(.*\)",\?$/\1/p' |
    while IFS= read -r path; do
      printf -v path %b "$path"
      if [[ $path != /* ]]; then path=${workspace%/*}/$path; fi
      realpath -ms -- "$path"
    done
}

workspace_manifests() {
  workspace_modules | sed 's|$|/go.mod|'
}

is_in_workspace() {
  [ -f "$workspace" ] || return 1
  [ ! -f "$module/go.mod" ] || workspace_modules | grep -xF -- "$module" >/dev/null
}

# Prints go.work with absolute paths and with the installed helper library. Modules that are
# missing are left out, because an agent gets only those at relative paths.
relocated_workspace() {
  local line path relative='^(.*=> )"?(\.[^"]*)"?$'
  go work edit -print "$workspace" | sed -E -e 's,\s*//.*,,' -e '/^use \($/,/^\)/d' -e '/^use /d' |
    while IFS= read -r line; do
      if [[ $line =~ $relative ]]; then
        line=${BASH_REMATCH[1]}$(quoted "${workspace%/*}/${BASH_REMATCH[2]}")
      fi
      printf '%s\n' "$line"
    done
  workspace_modules | while IFS= read -r path; do
    if [ -f "$path/go.mod" ] && ! grep -qE '^module "?lockmark"?\s*$' "$path/go.mod"; then
      echo "use $(quoted "$path")"
    fi
  done
  echo "use $(quoted "$here/sdk/go")"
}
