// Redis as a local server.
#include "drivers/redis/local/redis.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "deploy/local/ask.hpp"
#include "deploy/local/settings.hpp"
#include "deploy/local/state_counts.hpp"
#include "drivers/redis/backend.hpp"

namespace lockmark::local {
namespace {

std::optional<bool> redis_leads(const cluster_info&, const server_info& server) {
  const std::string said = answer_of({"INFO replication\r\n", judge_info}, server.port, patience);
  if (said.empty()) return std::nullopt;
  return said.find("role:master") != said.npos;
}

// The script skips the keys of a replica, because several masters may have data.
void count_redis(server_counter& counter) {
  const std::string script = filled("redis_counts", json::object());
  const std::string request =
      fmt::format("{}*3\r\n$4\r\nEVAL\r\n${}\r\n{}\r\n$1\r\n0\r\nQUIT\r\n",
                  redis_login(counter.cluster.target), script.size(), script);
  const std::string reply = counter.ask(
      {request, [](std::string_view r) { return judge_last_count(r, "subscriptions"); }});
  for (const char* noun : {"keys", "collection elements", "subscriptions"})
    counter.add(noun, reply);
}

}  // namespace

// The target is "SCHEME://USER:PASSWORD@HOST" if the server needs a login.
std::string redis_login(const std::string& url) {
  if (!url.starts_with("rediss://")) return {};
  const auto user = url.find("//") + 2;
  std::string login = url.substr(user, url.find('@') - user);
  std::ranges::replace(login, ':', ' ');
  return fmt::format("AUTH {}\r\n", login);
}

server_spec redis_server(site& where, const std::string& name) {
  server_spec server;
  server.name = name;
  server.port = where.ports.take(name);
  server.ready = redis_probe();
  server.time_limit = std::chrono::seconds{10};
  server.data = {"appendonlydir", "dump.rdb"};
  server.argv = {where.program("redis-server", "redis-server")};
  add_words(server.argv, "redis",
            {{"port", server.port},
             {"keeps_data", where.keeps_data},
             {"folder", where.folder(name).string()}});
  return server;
}

void give_configuration(server_spec& server, const site& where, const std::string& text) {
  const std::filesystem::path file = where.folder(server.name) / "redis.conf";
  server.files.push_back({file, text});
  server.argv.insert(server.argv.begin() + 1, file.string());
}

command redis_command(site& where, std::string purpose, int port, std::vector<std::string> words) {
  std::vector<std::string> argv{where.program("redis-cli", "redis-tools")};
  for (std::string word : {"-e", "-h", "127.0.0.1", "-p"}) argv.push_back(std::move(word));
  argv.push_back(fmt::format("{}", port));
  argv.insert(argv.end(), words.begin(), words.end());
  return {.purpose = std::move(purpose), .argv = std::move(argv)};
}

plan single_redis(site& where) {
  plan result;
  result.servers.push_back(redis_server(where, "redis"));
  result.target = fmt::format("redis://{}", addresses_of(result.servers));
  return result;
}

// Five, as on Redis's page on distributed locks: two of them may fail.
plan redis_independent(site& where) {
  plan result;
  for (int n = 1; n <= 5; ++n) {
    result.servers.push_back(redis_server(where, fmt::format("redis-{}", n)));
  }
  result.target = fmt::format("redis+independent://{}", addresses_of(result.servers));
  return result;
}

server_kind redis_servers() {
  return {
      .topologies =
          {{"redis", "one Redis server without persistence", single_redis},
           {"redis-sentinel", "a Redis master, two replicas and three sentinels", redis_sentinel},
           {"redis-cluster", "a Redis Cluster of three masters with a replica each", redis_cluster},
           {"redis-clusters", "two Redis Clusters of three masters each", redis_clusters},
           {"redis-independent", "five independent Redis masters", redis_independent},
           {"redis-tls", "one Redis server with TLS and password authentication", redis_tls}},
      .count = count_redis,
      .with_followers = "redis-sentinel redis-cluster*",
      .leads = redis_leads,
      .replicated = "redis-sentinel redis-cluster",
      .fail_over = redis_fail_over,
      .replicate = redis_replicate,
      .settings = &redis_setting_rules};
}

}  // namespace lockmark::local
