# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Node.js adapter. Local libraries in the package.json beside the file are linked. Its
# other dependencies are installed into the cache if Node.js cannot find a suitable version.

node_packages() {
  rm -rf "${entry:?}"/{links,node_modules,package.json,package-lock.json}
  node "$here/launcher/node_packages.cjs" "$folder/package.json" "$entry" ||
    fail "cannot read the dependencies in $folder/package.json"
  if [ ! -s "$entry/package.json" ]; then return; fi
  need npm
  echo "lockmark: installing the packages in $folder/package.json"
  if [ -f "$folder/package-lock.json" ]; then
    cat "$folder/package-lock.json" >"$entry/package-lock.json"
  fi
  npm install --prefix "$entry" --no-audit --no-fund --loglevel=error ||
    fail "npm could not install the packages in $folder/package.json"
}

describe() {
  "${node[@]}" "$here/launcher/node_dependencies.cjs" "$file"
}

need node
node=(node)
search_path=$here/sdk/node${NODE_PATH:+:$NODE_PATH}
if [ -f "$folder/package.json" ]; then
  cached node_packages "$folder ${NODE_PATH:-}" "$folder"/package{,-lock}.json \
    "$folder/node_modules/.package-lock.json"
  search_path+=:$entry/node_modules
  if [ -d "$entry/links" ]; then
    export LOCKMARK_NODE_LINKS=$entry/links/node_modules
    node+=(--require "$here/launcher/prefer_links.cjs")
  fi
fi
export NODE_PATH=$search_path

# ES modules ignore NODE_PATH. The hook that makes up for this costs a thread, so it is optional.
if [[ $name = *.mjs ]] || grep -Eq '^\s*import[ {*"]|\bimport\(' "$file"; then
  start "${node[@]}" --require "$here/launcher/register_hook.cjs" "$file"
fi
start "${node[@]}" "$file"
