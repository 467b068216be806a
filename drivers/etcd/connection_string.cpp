// etcd endpoint lists, as etcdctl, clientv3 and jetcd take them.
#include <utility>

#include "drivers/connection_dialect.hpp"
#include "drivers/etcd/backend.hpp"

namespace lockmark::connection_string {
namespace {

draft interpret_etcd(const parts& given) {
  draft d("etcd", given);
  if (matches_any("etcds *+https", given.scheme))
    d.tls.at_least(tls_level::require, given.scheme + "://");
  if (d.hosts.empty() && given.scheme == "ip") {
    d.hosts = split_hosts(std::exchange(d.path, ""));
  } else if (d.hosts.empty() && !d.path.empty()) {
    d.socket = "/" + d.path;
    d.path.clear();
  }
  if (matches_any("v3 v3/", d.path)) d.path.clear();
  for (const parameter& p : given.parameters) {
    if (p.is("quotapercent")) {
      assign(d.query["quota-percent"], p);
    } else {
      d.read(p, "autosyncinterval maxcall*msgsize apiversion");
    }
  }
  d.settle_tls();
  return d;
}

}  // namespace

dialect etcd_dialect() {
  return {
      .schemes = "etcd etcds etcd3 etcd+http etcd+https etcd3+http etcd3+https http https unixs ip",
      .ports = "2379",
      .socket_paths = "*etcd*",
      .interpret = interpret_etcd};
}

}  // namespace lockmark::connection_string
