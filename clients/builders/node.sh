# shellcheck shell=bash disable=SC2154  # build sets the variables
# Builds the node-redlock client.

inputs() {
  cat "$here"/node/{package.json,package-lock.json,redlock.js} "$here"/sdk/node/lockmark/*
}

make_client() {
  need node npm
  copy "$here"/node/{package.json,package-lock.json,redlock.js} "$to"
  local command=(ci)
  if [ "$version" != "${default_of[$name]}" ]; then command=(install -E "redlock@$version"); fi
  npm "${command[@]}" --prefix "$to" --ignore-scripts --no-audit --no-fund --loglevel=error ||
    fail "npm could not download node-redlock $version"
  copy "$here/sdk/node/lockmark" "$to/node_modules"
  write_adapter <<'END'
exec node "$here/redlock.js"
END
  echo "node-redlock $version" >"$to/version"
}
