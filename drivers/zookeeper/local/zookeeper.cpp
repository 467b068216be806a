// ZooKeeper as a local server: Debian's jars, its own configuration, nothing from /etc.
#include "drivers/zookeeper/local/zookeeper.hpp"

#include <fmt/format.h>

#include "deploy/local/ask.hpp"
#include "deploy/local/certificates.hpp"
#include "deploy/local/settings.hpp"
#include "deploy/local/state_counts.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/zookeeper/backend.hpp"

namespace lockmark::local {
namespace {

// For the class path; empty for the system's, whose manifest has them.
std::string jars_before(const site& where, std::string_view zookeeper) {
  constexpr std::string_view system = "/usr/share/java";
  if (zookeeper.starts_with(system)) return {};
  std::vector<std::string> names;
  add_words(names, "zookeeper_jars", json::object());
  std::string all;
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}.jar", system, name);
    all += fmt::format("{}:", where.needed_file(path, "libzookeeper-java"));
  }
  return all;
}

// For the class path. Debian's manifest leaves out these jars, which TLS needs.
std::string tls_jars(const site& where) {
  std::string all;
  for (const char* name : {"codec", "resolver", "transport-native-unix-common"}) {
    const std::string path = fmt::format("/usr/share/java/netty-{}.jar", name);
    all += fmt::format("{}:", where.needed_file(path, "libnetty-java"));
  }
  return all;
}

// Creates the certificates and the SASL user that all servers share, and adds them to the target.
void add_credentials(plan& cluster, const site& where) {
  const std::filesystem::path& folder = where.directory;
  const std::string password = random_password();
  server_spec& first = cluster.servers.front();
  first.files.push_back(
      {folder / "jaas.conf",
       fmt::format("Server {{\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n"
                   "  user_lockmark=\"{}\";\n}};\n",
                   password)});
  first.prepare = {
      authority_certificate(where, folder),
      server_certificate(where, folder),
      certificate(where, folder, "client", "lockmark", "extendedKeyUsage=clientAuth"),
      {"create the key store",
       {"/bin/sh", "-c", R"(cd "$0" && cat server.key server.pem > store.pem)", folder.string()}}};
  for (server_spec& server : cluster.servers) server.ready = zookeeper_probe(folder.string());
  cluster.target = fmt::format(
      "zookeeper://lockmark:{0}@{1}?tls=yes&ca={2}/ca.pem&cert={2}/client.pem&key={2}/client.key"
      "&sasl=digest-md5",
      password, addresses_of(cluster.servers), folder.string());
}

server_spec zookeeper_server(site& where, std::string name) {
  server_spec server;
  server.name = std::move(name);
  server.port = where.ports.take(server.name);
  server.ready = zookeeper_probe();
  server.time_limit = std::chrono::seconds{90};  // up to five JVMs start at the same time
  server.argv = {where.program("java", "default-jre-headless")};
  return server;
}

// Adds the settings of a server that keeps its data in `data`. `members`: of its ensemble; none: it
// is alone.
void configure(server_spec& server, const site& where, const std::filesystem::path& data,
               const json& members, bool secure) {
  const std::filesystem::path folder = where.folder(server.name);
  const std::string settings = filled("zookeeper", {{"data", data.string()},
                                                    {"port", server.port},
                                                    {"members", members},
                                                    {"secure", secure},
                                                    {"directory", where.directory.string()}});
  server.data = {(data / "version-2").lexically_relative(folder).string()};
  server.files.push_back({folder / "zoo.cfg", settings});
  const std::string zookeeper =
      where.needed_file("/usr/share/java/zookeeper.jar", "libzookeeper-java");
  const std::string jars = jars_before(where, zookeeper) + (secure ? tls_jars(where) : "");
  add_words(server.argv, "zookeeper_java",
            {{"folder", folder.string()},
             {"members", members},
             {"secure", secure},
             {"directory", where.directory.string()},
             {"zookeeper_jar", jars + zookeeper},
             {"log_jar", where.needed_file("/usr/share/java/slf4j-simple.jar", "libslf4j-java")}});
}

verdict judge_zookeeper(std::string_view answer) {
  const std::size_t mode = answer.find("Mode: ");
  const bool whole = mode != std::string_view::npos && answer.find('\n', mode) != answer.npos;
  return whole ? verdict::ready : verdict::more;  // "not currently serving" ends without a mode
}

std::string tls_folder_of(const cluster_info& cluster) {
  return kind_of(cluster.topology).ends_with("-tls") ? cluster.directory : "";
}

std::optional<bool> zookeeper_leads(const cluster_info& cluster, const server_info& server) {
  const std::string said =
      answer_of(zookeeper_probe(tls_folder_of(cluster)), server.port, patience);
  if (said.empty()) return std::nullopt;
  return said.find("Mode: leader") != said.npos;
}

void count_zookeeper(server_counter& counter) {
  const probe mntr{"mntr", [](std::string_view r) { return judge_last_count(r, "zk_watch_count"); },
                   tls_folder_of(counter.cluster)};
  const std::string reply = answer_of(mntr, counter.server.port, counting_limit);
  if (counter.has_data) counter.add("nodes", reply, "zk_znode_count");
  counter.add("watches", reply, "zk_watch_count");
}

}  // namespace

plan single_zookeeper(site& where, bool secure) {
  plan result;
  result.servers.push_back(zookeeper_server(where, "zookeeper"));
  configure(result.servers[0], where, where.folder("zookeeper") / "data", json::array(), secure);
  result.target = fmt::format("zookeeper://{}", addresses_of(result.servers));
  if (secure) add_credentials(result, where);
  return result;
}

// A member is ready, by its probe, once it leads with a quorum or follows: when all answer, one
// leads and all others follow.
plan zookeeper_ensemble(site& where, int size, bool secure) {
  plan result;
  for (int number = 1; number <= size; ++number) {
    result.servers.push_back(zookeeper_server(where, fmt::format("zookeeper-{}", number)));
  }
  json members = json::array();
  for (server_spec& server : result.servers) {
    const int following = where.ports.take(server.name);
    const int election = where.ports.take(server.name);
    server.peer_ports = {following, election};
    members.push_back(
        {{"number", members.size() + 1}, {"following", following}, {"election", election}});
  }
  int number = 0;
  for (server_spec& server : result.servers) {
    const std::filesystem::path folder = where.folder(server.name);
    configure(server, where, folder, members, secure);
    server.files.push_back({folder / "myid", fmt::format("{}\n", ++number)});
  }
  result.target = fmt::format("zookeeper://{}", addresses_of(result.servers));
  if (secure) add_credentials(result, where);
  return result;
}

probe zookeeper_probe(std::string tls_folder) {
  return {"srvr", judge_zookeeper, std::move(tls_folder)};
}

server_kind zookeeper_servers() {
  return {.topologies = {{"zookeeper", "one ZooKeeper server that syncs its log to disk",
                          [](site& where) { return single_zookeeper(where, false); }},
                         {"zookeeper-3", "a three-node ZooKeeper ensemble",
                          [](site& where) { return zookeeper_ensemble(where, 3, false); }},
                         {"zookeeper-5", "a five-node ZooKeeper ensemble",
                          [](site& where) { return zookeeper_ensemble(where, 5, false); }},
                         {"zookeeper-tls", "one ZooKeeper server that requires mutual TLS and SASL",
                          [](site& where) { return single_zookeeper(where, true); }},
                         {"zookeeper-3-tls",
                          "a three-node ZooKeeper ensemble that requires mutual TLS and SASL",
                          [](site& where) { return zookeeper_ensemble(where, 3, true); }}},
          .count = count_zookeeper,
          .with_followers = "zookeeper-[0-9]*",
          .leads = zookeeper_leads,
          .elects_leader = true,
          .can_partition = true,
          .settings = &zookeeper_setting_rules};
}

}  // namespace lockmark::local
