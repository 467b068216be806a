# shellcheck shell=bash disable=SC2034,SC2154  # shares variables with client.sh
# Builds the Go clients. The default version uses go/go.mod. Any other version gets a new module, so
# that it is built with the dependencies that it asks for.

manager=go tools=(go)
case "$name" in
  redsync) title=redsync module=github.com/go-redsync/redsync/v4 ;;
  etcd) title="etcd's Go client" module=go.etcd.io/etcd/client/v3 ;;
  go_pglock) title=go-pglock module=github.com/allisson/go-pglock/v3 ;;
  go_zookeeper) title=go-zookeeper module=github.com/go-zookeeper/zk ;;
esac

inputs() {
  cat "$here"/go/{go.mod,go.sum} "$here/go/$name"/*.go
}

# etcd 3.4 has other import paths, and Go can download it only by pseudo-version.
use_etcd_3_4() {
  if [ "$version" = 3.4.3 ]; then module_version=0.0.0-20191023171146-3cf2f69b5738; fi
  sed -i -e 's|etcd/client/v3/experimental/recipes|etcd/contrib/recipes|' \
    -e "s|= \"$module\"|= \"go.etcd.io/etcd\"|" \
    -e 's|etcd/client/v3|etcd/clientv3|' ./*.go
  module=go.etcd.io/etcd
}

# Removes the options that this version of redsync lacks. The adapter then refuses them.
drop_missing_options() {
  local library
  library=$(go list -m -f '{{.Dir}}' "$module")
  grep -q 'func WithFailFast' "$library"/*.go || rm fail_fast.go
  grep -q 'func WithTimeoutFactor' "$library"/*.go || rm timeout_factor.go
}

build_other_version() {
  local module_version=$version tags=
  copy "$here/go/$name" "$to/source"
  cd "$to/source" || exit
  if [[ $name = etcd && ($version = 3.4.* || $version = 0.*) ]]; then use_etcd_3_4; fi
  go mod init adapter
  go mod edit -require=lockmark@v0.0.0 "-replace=lockmark=$here/sdk/go"
  go mod download "$module@v$module_version" ||
    fail_download "go could not download $title $version"
  go get "$module@v$module_version" || fail "go could not add $title $version to the adapter"
  if [ "$name" = redsync ] && [ ! -d "$(go list -m -f '{{.Dir}}' "$module")/redis/goredis/v9" ]
  then
    tags=goredis8
  fi
  if [ "$name" = redsync ]; then drop_missing_options; fi
  go build -mod=mod -tags "$tags" -o "$to/$name" . ||
    fail "the adapter does not compile against $title $version"
  [ "$(go list -mod=mod -m -f '{{.Version}}' "$module")" = "v$module_version" ] ||
    fail "the adapter needs a later version of $title than $version"
}

set_up_go() {
  export GOFLAGS=-buildvcs=false GOWORK=off
  if [ -z "${HOME:-}" ]; then export GOPATH=$out/go GOCACHE=$out/go/cache; fi
}

list_versions() {
  set_up_go
  cd "$to" || exit
  echo 'module versions' >go.mod
  go list -m -versions -f '{{range .Versions}}{{println .}}{{end}}' "$module" | sed 's/^v//'
}

make_client() {
  set_up_go
  if [ "$version" = "${default_of[$name]}" ]; then
    (cd "$here/go" && go build -o "$to/$name" "./$name")
  else
    build_other_version
  fi
  write_adapter <<<"exec \"\$here/$name\""
}
