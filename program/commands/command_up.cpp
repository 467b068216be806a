// up, down and status: local servers for trying things by hand.
#include <fmt/core.h>

#include <memory>

#include "deploy/local/registry.hpp"
#include "deploy/local/versions.hpp"
#include "harness/base/lists.hpp"
#include "program/options/commands.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {
namespace {

void print(const local::cluster_info& cluster) {
  fmt::print("{:<12} {}\n", cluster.topology, cluster.target);
  for (const local::server_info& s : cluster.servers) {
    const std::string pid = s.pid == 0 ? "not running" : fmt::format("pid {}", s.pid);
    fmt::print("{:<12}   {} on port {}, {}, log {}\n", "", s.name, s.port, pid, s.log);
  }
  if (cluster.in_memory) {
    fmt::print("{:<12}   data is stored in memory, so durable writes are faster than on a disk\n",
               "");
  }
}

std::string known_topologies() {
  std::string text = "Topologies:\n";
  for (const local::topology& t : local::topologies()) {
    text += fmt::format("  {:<22}  {}\n", t.name, t.summary);
  }
  return fmt::format(
      "{}\nTo use another server version, download it with deploy/servers and append @VERSION, as "
      "in redis-cluster@8.0. The available versions are {}.",
      text, joined(local::known_versions(), &local::server_version::name));
}

}  // namespace

command_action up_command(CLI::App& app, const context&) {
  struct up_options {
    std::string topology;
    int port = 0;
  };
  const auto g = std::make_shared<up_options>();
  app.add_option("topology", g->topology,
                 "topology to start, such as redis or zookeeper-3, optionally followed by @VERSION "
                 "and ?SETTING=VALUE")
      ->type_name("SERVERS")
      ->required();
  app.footer("Examples:\n  lockmark up redis\n  lockmark up zookeeper-3 --port 2181\n\n" +
             known_topologies());
  app.add_option("--port", g->port,
                 "port of the first server; further servers use the following ports")
      ->type_name("PORT")
      ->check(CLI::Range(1, 65535));
  return [g] {
    local::options with;
    if (g->port != 0) with.port = g->port;
    const local::cluster_info cluster = local::registry().up(local_name_of(g->topology), with);
    print(cluster);
    warn_of_settings(cluster);
    return 0;
  };
}

command_action down_command(CLI::App& app, const context&) {
  const auto topology = std::make_shared<std::string>();
  app.add_option("topology", *topology, "topology to stop (default: all)")->type_name("SERVERS");
  app.footer("Examples:\n  lockmark down\n  lockmark down redis");
  return [topology] {
    const auto stopped = local::registry().down(local_name_of(*topology));
    for (const local::cluster_info& c : stopped) fmt::print("{} stopped\n", c.topology);
    if (stopped.empty()) fmt::print("no local servers were running\n");
    return 0;
  };
}

command_action status_command(CLI::App& app, const context&) {
  app.footer("Example:\n  lockmark status");
  return [] {
    const auto up = local::registry().status();
    for (const local::cluster_info& c : up) print(c);
    if (up.empty()) fmt::print("no local servers are running\n");
    return 0;
  };
}

}  // namespace lockmark::cli
