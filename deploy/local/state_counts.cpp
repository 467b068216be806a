#include "deploy/local/state_counts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/settings.hpp"
#include "deploy/local/shell.hpp"
#include "deploy/local/versions.hpp"

namespace lockmark::local {
namespace {

constexpr duration counting_limit = std::chrono::seconds{10};

// The number in the complete line "NAME NUMBER", which is not the first line. Prometheus writes a
// million as 1e+06.
std::optional<std::uint64_t> count_in_line(std::string_view text, std::string_view name) {
  for (const char separator : {' ', '\t'}) {
    const std::string start = fmt::format("\n{}{}", name, separator);
    const auto at = text.find(start);
    if (at == text.npos || text.find('\n', at + 1) == text.npos) continue;
    double value = 0;
    const auto read = std::from_chars(&text[at + start.size()], text.data() + text.size(), value);
    if (read.ec == std::errc{}) return static_cast<std::uint64_t>(std::max(value, 0.0));
  }
  return std::nullopt;
}

verdict judge_last_count(std::string_view reply, std::string_view name) {
  return count_in_line(reply, name) ? verdict::ready : verdict::more;
}

nlohmann::json json_body_of(std::string_view reply) {
  const auto body = std::min(reply.find("\r\n\r\n"), reply.size());
  return nlohmann::json::parse(reply.substr(body), nullptr, false);
}

// Adds the counts of one server to those of its cluster.
class server_counter {
 public:
  // `has_data`: this server's copy of the replicated data is the one to count.
  server_counter(const cluster_info& cluster, const server_info& server, bool has_data,
                 state_counts& sums)
      : cluster_(cluster), server_(server), has_data_(has_data), sums_(sums) {}

  // The script skips the keys of a replica, because several masters may have data.
  void count_redis() {
    const std::string script = filled("redis_counts", json::object());
    const std::string request =
        fmt::format("{}*3\r\n$4\r\nEVAL\r\n${}\r\n{}\r\n$1\r\n0\r\nQUIT\r\n", redis_login(),
                    script.size(), script);
    const std::string reply =
        ask({request, [](std::string_view r) { return judge_last_count(r, "subscriptions"); }});
    for (const char* noun : {"keys", "collection elements", "subscriptions"}) add(noun, reply);
  }

  void count_zookeeper() {
    const probe mntr{"mntr",
                     [](std::string_view r) { return judge_last_count(r, "zk_watch_count"); },
                     kind_of(cluster_.topology).ends_with("-tls") ? cluster_.directory : ""};
    const std::string reply = answer_of(mntr, server_.port, counting_limit);
    if (has_data_) add("nodes", reply, "zk_znode_count");
    add("watches", reply, "zk_watch_count");
  }

  // HTTP/1.0 keeps the replies from being chunked.
  void count_etcd() {
    static constexpr std::string_view watchers = "etcd_debugging_mvcc_watcher_total";
    const std::string page =
        ask({"GET /metrics HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n",
             [](std::string_view r) { return judge_last_count(r, watchers); }});
    add("watchers", page, watchers);
    if (!has_data_) return;
    add("keys", page, "etcd_debugging_mvcc_keys_total");
    const nlohmann::json list = json_body_of(
        ask({"POST /v3/lease/leases HTTP/1.0\r\nHost: 127.0.0.1\r\nContent-Length: 2\r\n\r\n{}",
             [](std::string_view r) {
               return json_body_of(r).is_object() ? verdict::ready : verdict::more;
             }}));
    if (!list.contains("header")) refuse("leases");
    sums_["leases"] += list.contains("leases") ? list.at("leases").size() : 0;
  }

  void count_mariadb() {
    const std::string reply =
        "\n" + ask_mariadb(cluster_, server_, filled("mariadb_counts", json::object()));
    add("user locks", reply);
    add("prepared statements", reply, "Prepared_stmt_count");
    add_sql_counts(reply);
  }

  void count_postgres() {
    const std::string reply =
        "\n" + ask_postgres(cluster_, server_, filled("postgres_counts", json::object()));
    add("advisory locks", reply);
    add_sql_counts(reply);
  }

 private:
  void add_sql_counts(const std::string& reply) {
    add("open transactions", reply);
    if (!has_data_) return;
    add("tables", reply);
    add("rows", reply);
  }

  [[noreturn]] void refuse(const std::string& noun) const {
    throw start_error(fmt::format("{} did not report the number of its {}", server_.name, noun));
  }

  void add(const std::string& noun, std::string_view reply, std::string_view name = {}) {
    const auto count = count_in_line(reply, name.empty() ? noun : name);
    if (!count) refuse(noun);
    sums_[noun] += *count;
  }

  // The target is "SCHEME://USER:PASSWORD@HOST" if the server needs a login.
  std::string redis_login() const {
    const std::string& url = cluster_.target;
    if (!url.starts_with("rediss://")) return {};
    const auto user = url.find("//") + 2;
    std::string login = url.substr(user, url.find('@') - user);
    std::ranges::replace(login, ':', ' ');
    return fmt::format("AUTH {}\r\n", login);
  }

  // With TLS, the request must make the server close the connection. The reply goes to a file
  // because run_shell() keeps only the end of a long output.
  std::string ask(const probe& request) const {
    if (!kind_of(cluster_.topology).ends_with("-tls")) {
      return answer_of(request, server_.port, counting_limit);
    }
    const auto folder = std::filesystem::path(cluster_.directory) / server_.name;
    std::filesystem::remove(folder / "counts");
    run_shell(fmt::format("cd '{}' && exec openssl s_client -quiet -CAfile ca.pem "
                          "-connect 127.0.0.1:{} >counts <<'END'\n{}\nEND",
                          folder.string(), server_.port, request.question),
              counting_limit);
    std::ifstream reply(folder / "counts");
    return {std::istreambuf_iterator<char>(reply), {}};
  }

  const cluster_info& cluster_;
  const server_info& server_;
  bool has_data_;
  state_counts& sums_;
};

}  // namespace

bool can_count_state(const cluster_info& cluster) {
  return cluster.servers.front().name != "mysql";
}

state_counts count_state(const cluster_info& cluster) {
  // leaders() cannot ask a server that requires TLS.
  const std::vector<std::string> leading =
      cluster.servers.size() == 1 ? std::vector{cluster.servers.front().name} : leaders(cluster);
  if (leading.empty()) throw start_error(fmt::format("{} has no leader", cluster.topology));
  const std::string kind = kind_of(cluster.topology);
  state_counts sums;
  for (const server_info& server : cluster.servers) {
    if (!serves(server) || server.name == "pgbouncer") continue;
    server_counter counter(cluster, server, server.name == leading.front(), sums);
    if (kind.starts_with("redis")) counter.count_redis();
    if (kind.starts_with("zookeeper")) counter.count_zookeeper();
    if (kind.starts_with("etcd")) counter.count_etcd();
    if (kind.starts_with("mysql")) counter.count_mariadb();
    if (kind.starts_with("postgres")) counter.count_postgres();
  }
  return sums;
}

}  // namespace lockmark::local
