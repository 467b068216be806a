# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Builds and starts a Go adapter. The build uses a copy of the nearest go.mod, with the helper
# library added, so the user's files stay unchanged.

go_program() {
  need go
  export GOWORK=off
  local modfile=$entry/go.mod source=$file
  if [ -f "$module/go.mod" ]; then
    cat "$module/go.mod" >"$modfile"
    if [ -f "$module/go.sum" ]; then cat "$module/go.sum" >"$entry/go.sum"; fi
    cd "$folder/" || exit
  else
    source=$entry/main.go
    cat "$file" >"$source"
    cd "$entry" || exit
    if [ ! -f go.mod ]; then go mod init adapter 2>/dev/null; fi
  fi
  go mod edit -require=lockmark@v0.0.0 "-replace=lockmark=$here/sdk/go" "$modfile"
  local flags=(-mod=mod "-modfile=$modfile")
  go build "${flags[@]}" -o "$entry/adapter.new" "$source" || fail "cannot compile $name"
  mv "$entry/adapter.new" "$entry/adapter"
  go list "${flags[@]}" -deps -f "$(<"$here/launcher/go_dependencies.tmpl")" "$source" |
    sed '/^$/d' | sort -u >"$entry/dependencies"
  # Packages outside the module cache can change without a change to go.mod.
  cut -s -f 4- "$entry/dependencies" | tr '\t' '\n' | sed '/^$/d' >"$entry/inputs"
}

describe() {
  cat "$entry/dependencies"
}

module=$folder
while [ -n "$module" ] && [ ! -f "$module/go.mod" ]; do module=${module%/*}; done
cached go_program "$sources $file $here ${GOFLAGS:-}" "$file" "$module"/go.{mod,sum} \
  "$here"/sdk/go/*
start "$entry/adapter"
