# shellcheck shell=bash disable=SC2034,SC2154  # shares variables with client.sh
# Builds the node-redlock client.

title=node-redlock manager=npm tools=(node npm)

inputs() {
  cat "$here"/node/{package.json,package-lock.json,redlock.js}
}

# npm's default retries would take over a minute without a network.
list_versions() {
  npm view redlock versions --json --prefix "$to" --loglevel=error \
    --fetch-retries=1 --fetch-retry-mintimeout=1000 | grep -o '"[0-9][^"]*"' | tr -d '"'
}

make_client() {
  copy "$here"/node/{package.json,package-lock.json,redlock.js} "$to"
  local command=(ci)
  if [ "$version" != "${default_of[$name]}" ]; then command=(install -E "redlock@$version"); fi
  npm "${command[@]}" --prefix "$to" --ignore-scripts --no-audit --no-fund --loglevel=error ||
    fail_download "npm could not download $title $version"
  copy_folder "$sdk" "$to/node_modules"
  write_adapter <<'END'
exec node "$here/redlock.js"
END
}
