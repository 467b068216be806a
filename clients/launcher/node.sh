# shellcheck shell=bash disable=SC2154  # launch sets the variables
# Starts a Node.js adapter. Dependencies in the package.json beside the file are installed into the
# cache if Node.js cannot find them.

node_packages() {
  node "$here/launcher/missing_packages.cjs" "$folder/package.json" >"$entry/package.json"
  if [ ! -s "$entry/package.json" ]; then return; fi
  need npm
  echo "lockmark: installing the packages in $folder/package.json"
  if [ -f "$folder/package-lock.json" ]; then
    cat "$folder/package-lock.json" >"$entry/package-lock.json"
  fi
  npm install --prefix "$entry" --no-audit --no-fund --loglevel=error ||
    fail "npm could not install the packages in $folder/package.json"
}

need node
search_path=$here/sdk/node${NODE_PATH:+:$NODE_PATH}
if [ -f "$folder/package.json" ]; then
  cached node_packages "$folder ${NODE_PATH:-}" "$folder"/package{,-lock}.json \
    "$folder/node_modules/.package-lock.json"
  search_path+=:$entry/node_modules
fi
export NODE_PATH=$search_path

# ES modules ignore NODE_PATH. The hook that makes up for this costs a thread, so it is optional.
if [[ $name = *.mjs ]] || grep -Eq '^\s*import[ {*"]|\bimport\(' "$file"; then
  start node --require "$here/launcher/register_hook.cjs" "$file"
fi
start node "$file"
