// etcd as a local server, alone or as a cluster.
//
// No proxy can stand between the members: a program in Go makes its system calls itself, where the
// preload shims are not asked, and all members have to know one address of each.
#include "drivers/etcd/local/etcd.hpp"

#include <fmt/format.h>

#include <charconv>

#include "deploy/local/ask.hpp"
#include "deploy/local/certificates.hpp"
#include "deploy/local/settings.hpp"
#include "deploy/local/state_counts.hpp"
#include "drivers/etcd/backend.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::local {
namespace {

// A whole answer by HTTP/1, with a length; ready if it is a success.
verdict judge_http(std::string_view answer) {
  constexpr std::string_view length = "Content-Length: ";
  const auto end = answer.find("\r\n\r\n");
  const auto at = answer.find(length);
  if (end == answer.npos) return verdict::more;
  if (at >= end || !answer.starts_with("HTTP/1.")) return verdict::not_yet;
  std::size_t size = 0;
  std::from_chars(answer.data() + at + length.size(), answer.data() + end, size);
  if (answer.size() < end + 4 + size) return verdict::more;
  return answer.substr(0, answer.find('\r')).find(" 200") != answer.npos ? verdict::ready
                                                                         : verdict::not_yet;
}

nlohmann::json json_body_of(std::string_view reply) {
  const auto body = std::min(reply.find("\r\n\r\n"), reply.size());
  return nlohmann::json::parse(reply.substr(body), nullptr, false);
}

std::optional<bool> etcd_leads(const cluster_info&, const server_info& server) {
  const probe status{
      "POST /v3/maintenance/status HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 2\r\n\r\n{}",
      judge_http};
  const nlohmann::json said = json_body_of(answer_of(status, server.port, patience));
  if (!said.contains("leader") || !said.contains("header")) return std::nullopt;
  return said.at("leader") == said.at("header").value("member_id", "");
}

// HTTP/1.0 keeps the replies from being chunked.
void count_etcd(server_counter& counter) {
  static constexpr std::string_view watchers = "etcd_debugging_mvcc_watcher_total";
  const std::string page =
      counter.ask({"GET /metrics HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n",
                   [](std::string_view r) { return judge_last_count(r, watchers); }});
  counter.add("watchers", page, watchers);
  if (!counter.has_data) return;
  counter.add("keys", page, "etcd_debugging_mvcc_keys_total");
  const nlohmann::json list = json_body_of(counter.ask(
      {"POST /v3/lease/leases HTTP/1.0\r\nHost: 127.0.0.1\r\nContent-Length: 2\r\n\r\n{}",
       [](std::string_view r) {
         return json_body_of(r).is_object() ? verdict::ready : verdict::more;
       }}));
  if (!list.contains("header")) counter.refuse("leases");
  counter.sums["leases"] += list.contains("leases") ? list.at("leases").size() : 0;
}

// The settings of all members, which know each other by them from the start.
void configure(std::vector<server_spec>& servers, site& where, std::string_view scheme) {
  std::vector<int> peer_ports;
  std::vector<std::string> members;
  for (const server_spec& server : servers) {
    peer_ports.push_back(where.ports.take(server.name));
    members.push_back(fmt::format("{}=http://127.0.0.1:{}", server.name, peer_ports.back()));
  }
  for (std::size_t i = 0; i < servers.size(); ++i) {
    add_words(servers[i].argv, "etcd",
              {{"name", servers[i].name},
               {"folder", where.folder(servers[i].name).string()},
               {"scheme", scheme},
               {"port", servers[i].port},
               {"peer_port", peer_ports[i]},
               {"members", joined(members, std::identity{}, ",")},
               {"token", peer_ports[0]}});
  }
}

// A single member has no number in its name.
plan etcd_cluster(site& where, int size, std::string_view scheme = "http") {
  plan result;
  for (int number = 1; number <= size; ++number) {
    server_spec& server = result.servers.emplace_back();
    server.name = size == 1 ? "etcd" : fmt::format("etcd-{}", number);
    server.port = where.ports.take(server.name);
    server.ready = etcd_probe();
    server.argv = {where.program("etcd", "etcd-server")};
  }
  configure(result.servers, where, scheme);
  result.target = fmt::format("etcd://{}", addresses_of(result.servers));
  return result;
}

// A fresh authority and a server certificate. Only the user `lockmark` may log in, may use keys
// that begin with "lockmark/", and has a password that is on no command line.
plan etcd_tls(site& where) {
  plan result = etcd_cluster(where, 1, "https");
  server_spec& server = result.servers.front();
  const std::filesystem::path folder = where.folder(server.name);
  server.prepare = {authority_certificate(where, folder), server_certificate(where, folder)};
  add_words(server.argv, "etcd_tls", {{"folder", folder.string()}});
  server.ready.tls_folder = folder;
  const std::string password = random_password();
  const std::filesystem::path users = folder / "users.sh";
  server.files.push_back(
      {users, filled("etcd_users", {{"etcdctl", where.program("etcdctl", "etcd-client")},
                                    {"folder", folder.string()},
                                    {"port", server.port},
                                    {"password", password}})});
  result.after_start.push_back(
      {"create the etcd users", {where.program("sh", "dash"), users.string()}});
  result.target = fmt::format("etcd://lockmark:{}@127.0.0.1:{}?tls=yes&ca={}/ca.pem", password,
                              server.port, folder.string());
  return result;
}

}  // namespace

probe etcd_probe() {
  return {"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", judge_http};
}

server_kind etcd_servers() {
  return {.topologies = {{"etcd", "one etcd server",
                          [](site& where) { return etcd_cluster(where, 1); }},
                         {"etcd-3", "a three-node etcd cluster",
                          [](site& where) { return etcd_cluster(where, 3); }},
                         {"etcd-5", "a five-node etcd cluster",
                          [](site& where) { return etcd_cluster(where, 5); }},
                         {"etcd-tls", "one etcd server with TLS and password authentication",
                          etcd_tls}},
          .count = count_etcd,
          .with_followers = "etcd-*",
          .leads = etcd_leads,
          .elects_leader = true,
          .settings = &etcd_setting_rules};
}

}  // namespace lockmark::local
