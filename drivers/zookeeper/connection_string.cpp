// ZooKeeper connection strings: h1:2181,h2:2181/chroot, zk:// (Mesos) and Dubbo's registry URLs.
#include "drivers/connection_dialect.hpp"
#include "drivers/zookeeper/backend.hpp"

namespace lockmark::connection_string {
namespace {

draft interpret_zookeeper(const parts& given) {
  draft d("zookeeper", given);
  if (d.path.ends_with('/')) d.path.pop_back();
  for (const parameter& p : given.parameters) {
    if (p.is("backup")) {
      for (const host_port& h : split_hosts(p.value)) d.hosts.push_back(h);
    } else if (p.is("sasl saslmechanism")) {
      const std::string name = lower_case(p.value);
      d.query["sasl"] = name == "kerberos" ? "gssapi" : name;
    } else if (p.is("saslservice")) {
      d.query["sasl-service"] = p.value;
    } else if (p.is("saslhost")) {
      d.query["sasl-host"] = p.value;
    } else {
      d.read(p, "session client canbereadonly randomizehosts");
    }
  }
  d.settle_tls();
  return d;
}

}  // namespace

dialect zookeeper_dialect() {
  return {.schemes = "zookeeper zk kazoo", .ports = "2181", .interpret = interpret_zookeeper};
}

}  // namespace lockmark::connection_string
