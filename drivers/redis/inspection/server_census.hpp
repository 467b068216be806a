// Finds the distinct servers that new connections to some endpoints reach, and keeps a connection
// to each of them.
//
// Equal run ids prove that two connections reach the same server. Different ones prove nothing,
// because a sharding proxy may forward INFO to any shard. So two servers count as distinct only if
// a key that is written through one connection cannot be deleted through the other. That test needs
// only SET and DEL.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/redis/connection/dialer.hpp"
#include "drivers/redis/inspection/server_identity.hpp"

namespace lockmark::redis {

struct found_server {
  std::unique_ptr<link> via;
  server_identity id;
  std::string address;  // its own if it reports one, otherwise empty
  std::string name;     // for users; a restart does not change it
  const write_refusal* refusal = nullptr;
  time_point seen{};
  unsigned misses = 0;  // new connections that have reached other servers since `seen`

  bool accepts_writes() const { return refusal == nullptr; }
};

class server_census {
 public:
  // The connections that it takes to find the servers behind a balancer.
  static constexpr unsigned full_sample = 16;

  // `key` is a key of the run that nothing else uses. `dial` must outlive this.
  server_census(loop& l, dialer& dial, std::string key)
      : loop_(l), dial_(dial), key_(std::move(key)) {}

  // Both open one connection at a time, and throw no_server if no endpoint can be reached.
  // Opens `connections` connections, and at least one to each endpoint.
  task<void> take(std::vector<endpoint> endpoints, unsigned connections, time_point deadline);
  // Opens one connection, and takes a full sample only if it reaches an unknown server.
  task<void> update(std::vector<endpoint> endpoints, time_point deadline);

  const std::list<found_server>& servers() const { return servers_; }
  // Why the last call may have missed a server; empty if there is no such reason.
  const std::string& gap() const { return gap_; }
  // Whether connections that share their keys have reported different run ids.
  bool run_ids_vary() const { return run_ids_vary_; }

 private:
  enum class visit_result : std::uint8_t { unreachable, unclear, known, unknown };
  enum class sharing : std::uint8_t { shared, separate, unclear };

  task<visit_result> visit(endpoint to, bool thorough, time_point open_by, time_point deadline);
  task<visit_result> compare(found_server& fresh, bool thorough, time_point deadline);
  task<sharing> test_sharing(found_server& writer, found_server& reader, time_point deadline);
  task<bool> test_write(found_server& server, time_point deadline);
  task<void> drop_departed(time_point since, time_point deadline);
  task<void> name_server(found_server& fresh, endpoint to, time_point deadline);
  task<std::string> read_optional(link& l, std::string command, bool& available,
                                  time_point deadline);
  task<reply> ask(link& l, std::string command, time_point deadline);
  void note_reached(found_server& server);

  loop& loop_;
  dialer& dial_;
  const std::string key_;
  std::list<found_server> servers_;
  std::string gap_;
  std::size_t turn_ = 0;
  bool has_info_ = true;
  bool has_client_info_ = true;
  bool run_ids_vary_ = false;
};

}  // namespace lockmark::redis
