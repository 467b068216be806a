# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Builds and starts a Go adapter with the installed helper library. The build uses copies of go.mod
# and go.work, so the user's files stay unchanged.

# shellcheck source=clients/launcher/go_project.sh
. "$here/launcher/go_project.sh"

# Makes the compiler read the helper library in place of the declarations that init wrote.
write_overlay() {
  local root source separator=
  local -A replacement
  while IFS= read -r root; do
    for source in "$root"/_lockmark/*.go; do
      if [ -f "$source" ]; then replacement[$source]=; fi
    done
    for source in "$here"/sdk/go/*.go; do replacement[$root/_lockmark/${source##*/}]=$source; done
  done < <(echo "$module"; if is_in_workspace; then workspace_modules; fi)
  printf '{"Replace": {'
  for source in "${!replacement[@]}"; do
    printf '%s\n%s: %s' "$separator" "$(quoted "$source")" "$(quoted "${replacement[$source]}")"
    separator=,
  done
  echo '}}'
}

# Each of the next three functions prepares one kind of build, and adds its options to $flags.
use_vendor_folder() {
  local root=$module
  if is_in_workspace; then root=${workspace%/*}; else export GOWORK=off; fi
  # The import path "lockmark" cannot be added to a vendor folder from outside.
  $imports_stub && [ -f "$root/vendor/modules.txt" ] || return 1
  [[ $(go env GOFLAGS) != *-mod=[mr]* ]] || return 1
  flags+=(-mod=vendor)
}

use_workspace() {
  is_in_workspace || return 1
  export GOWORK=$entry/go.work
  relocated_workspace >"$GOWORK"
  if [ -f "$workspace.sum" ]; then cat "$workspace.sum" >"$GOWORK.sum"; fi
  # Only a module's build can download an import that no go.mod requires.
  $imports_stub || go list -mod=readonly -deps "${files[@]}" >/dev/null 2>&1 || return 1
  flags+=(-mod=readonly)
}

use_module() {
  export GOWORK=off
  if [ -f "$module/go.mod" ]; then
    cat "$module/go.mod" >"$entry/go.mod"
    if [ -f "$module/go.sum" ]; then cat "$module/go.sum" >"$entry/go.sum"; fi
  else
    cd "$entry" || exit
    if [ ! -f go.mod ]; then go mod init adapter 2>/dev/null; fi
  fi
  compile mod edit -require=lockmark@v0.0.0 "-replace=lockmark=$here/sdk/go" "$entry/go.mod"
  flags+=(-mod=mod "-modfile=$entry/go.mod")
}

# compile ARGUMENT...: runs go. If it fails, this prints its errors without its progress messages,
# and with paths that are valid in lockmark's working folder.
compile() {
  local line path position='^([^[:space:]:][^:]*\.go)(:[0-9].*)'
  if go "$@" 2>"$entry/errors"; then return; fi
  grep -qE "$position" "$entry/errors" || echo "lockmark: cannot compile $name:"
  grep -vE '^(# |go: (downloading|finding|found) )' "$entry/errors" | while IFS= read -r line; do
    if [[ $line =~ $position ]]; then
      path=$(realpath -ms -- "${BASH_REMATCH[1]}")
      line=${path#"$working_folder"/}${BASH_REMATCH[2]}
    fi
    printf '%s\n' "${line//"$entry/go."/"$module/go."}"
  done
  exit 2
}

list_go_dependencies() {
  go list "${flags[@]}" -deps -f "$(<"$here/launcher/go_dependencies.tmpl")" "${files[@]}" |
    { grep -vF $'/_lockmark\t' || true; } | sed '/^$/d'
  if $imports_stub; then dependency lockmark "" "$here"/sdk/go/*.go; fi
}

go_program() {
  need go
  local working_folder=$PWD imports_stub=false files flags=()
  cd "$folder/" || exit
  if [ -f "$workspace" ]; then compile work edit -json "$workspace" >/dev/null; fi
  mapfile -t files < <(adapter_files)
  if grep -q '/_lockmark"' "${files[@]}"; then
    imports_stub=true
    write_overlay >"$entry/overlay.json"
    flags+=("-overlay=$entry/overlay.json")
  fi
  use_vendor_folder || use_workspace || use_module
  compile build "${flags[@]}" -o "$entry/adapter.new" "${files[@]}"
  mv "$entry/adapter.new" "$entry/adapter"
  list_go_dependencies | sort -u >"$entry/dependencies"
  # Packages outside the module cache can change without a change to go.mod.
  cut -s -f 4- "$entry/dependencies" | tr '\t' '\n' | sed '/^$/d' >"$entry/inputs"
  if is_in_workspace; then workspace_manifests >>"$entry/inputs"; fi
}

describe() {
  cat "$entry/dependencies"
}

if [[ $folder/ = */./* || $folder/ = */../* ]]; then
  folder=$(realpath -s -- "$folder")
  file=$folder/$name
fi
module=$(folder_with go.mod)
workspace=${GOWORK:-auto}
if [ "$workspace" = auto ]; then workspace=$(folder_with go.work)/go.work; fi
if [ "$workspace" = off ]; then workspace=; fi
cached go_program "$sources $file $here $workspace ${GOFLAGS:-}" "$file" "$folder"/*.go \
  "$module"/{go.mod,go.sum,vendor/modules.txt} "$workspace" "$here"/sdk/go/*
start "$entry/adapter"
