# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a JavaScript or TypeScript adapter. Local libraries in the nearest package.json are linked.
# Its other dependencies are installed into the cache if Node.js cannot find a suitable version.

typescript_version=5.9.3

# Sets $project to the nearest folder with a package.json, or else to an empty text.
find_project() {
  project=$folder
  if [ -f "$project/package.json" ]; then return; fi
  project=$(realpath -- "$folder")
  while [ -n "$project" ] && [ "$project" != "${HOME:-}" ]; do
    if [ -f "$project/package.json" ]; then return; fi
    if [ -e "$project/.git" ] || [ "$project" = "${LOCKMARK_ADAPTER_COPY:-}" ]; then break; fi
    project=${project%/*}
  done
  project=
}

# Prints the packages that the adapter imports or that tsconfig.json extends. No other
# devDependencies are installed.
named_packages() {
  grep -q '"devDependencies"' "$project/package.json" || return 0
  cat -- "$file" "$project"/tsconfig*.json 2>/dev/null | tr -d ' \t\r\n' |
    grep -oE "(from|require\(|import\(?)[\"'][^\"']+|\"extends\":(\[[^]]*|\"[^\"]*)" |
    grep -oE "[\"'](@[[:alnum:]._-]+/)?[[:alnum:]][[:alnum:]._-]*" | cut -c2- | sort -u || true
}

node_packages() {
  rm -rf "${entry:?}"/{links,node_modules,package.json,package-lock.json}
  node "$here/launcher/node_packages.cjs" "$project/package.json" "$entry" "$named" ||
    fail "cannot read the dependencies in $project/package.json"
  if [ ! -s "$entry/package.json" ]; then return; fi
  need npm
  echo "lockmark: installing the packages in $project/package.json"
  if [ -f "$project/package-lock.json" ]; then
    cat "$project/package-lock.json" >"$entry/package-lock.json"
  fi
  npm install --prefix "$entry" --no-audit --no-fund --loglevel=error ||
    fail "npm could not install the packages in $project/package.json"
}

typescript_compiler() {
  need npm
  npm install --prefix "$entry" --ignore-scripts --no-audit --no-fund --loglevel=error \
    "typescript@$typescript_version" >/dev/null ||
    fail "npm could not download TypeScript; add typescript 5.3 or later to the project"
}

typescript_program() {
  local status=0 compiler compile=(node --experimental-vm-modules --no-warnings)
  compile+=("$here/launcher/node_typescript_compile.cjs" "$file" "$entry")
  "${compile[@]}" || status=$?
  if [ $status -eq 3 ]; then
    compiler=$(
      set -e
      rebuild=false cached typescript_compiler "$typescript_version"
      echo "$entry"
    )
    "${compile[@]}" "$compiler/node_modules/typescript" || exit 2
  elif [ $status -ne 0 ]; then
    exit 2
  fi
}

describe() {
  node --require "$here/launcher/node_preload.cjs" "$here/launcher/node_dependencies.cjs" "$file"
}

need node
unset LOCKMARK_NODE_LINKS LOCKMARK_NODE_PROGRAM
node=(node --no-extra-info-on-fatal-exception --require "$here/launcher/node_preload.cjs")
search_path=$here/sdk/node${NODE_PATH:+:$NODE_PATH}
find_project
# A project above the adapter that has installed its own packages is used as it is.
if [[ -n $project && ($project -ef $folder || ! -d $project/node_modules) ]]; then
  named=$(named_packages)
  cached node_packages "$project ${NODE_PATH:-} $named" "$project"/package{,-lock}.json \
    "$project/node_modules/.package-lock.json"
  search_path+=:$entry/node_modules
  if [ -d "$entry/links" ]; then export LOCKMARK_NODE_LINKS=$entry/links/node_modules; fi
fi
export NODE_PATH=$search_path

# Modules that print while they load must not reach standard output, even if they load first.
if grep -Eq "(from|require\() *[\"']lockmark[\"']" "$file"; then
  node+=(--require "$here/sdk/node/lockmark/output.js")
fi

if [[ $name = *ts ]]; then
  cached typescript_program "$file $sources ${LOCKMARK_NODE_LINKS:-}" \
    "${project:-$folder}"/{package.json,node_modules/.package-lock.json}
  export LOCKMARK_NODE_PROGRAM=$entry/program.json
  start "${node[@]}" --enable-source-maps "$here/launcher/node_typescript_run.cjs" "$file"
fi

# ES modules ignore NODE_PATH. The hook that makes up for this costs a thread, so it is optional.
if [[ $name = *.mjs ]] || grep -Eq '^\s*import[ {*"]|\bimport\(' "$file"; then
  start "${node[@]}" --require "$here/launcher/register_hook.cjs" "$file"
fi
start "${node[@]}" "$file"
