// `connections: pool(N)`: the clients of an instance borrow a connection for each command, as with
// Jedis and Redisson. If all connections are in use, clients wait for them in order.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "drivers/redis/connection/connection.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/wait_queue.hpp"

namespace lockmark::redis {

class connection_pool {
 public:
  // `at` and `count` must outlive this.
  connection_pool(loop& l, topology_cache& at, traffic& count, const instance& who);

  connection& at(std::size_t n) { return *all_[n]; }

  struct give_back {
    connection_pool* pool = nullptr;
    void operator()(connection* used) const;
  };
  using loan = std::unique_ptr<connection, give_back>;

  // Moves the client's command to a pooled connection. Null if none becomes free in time.
  task<loan> borrow(connection* client, call_limits until);

  // Whether the client's posted command is still without a reply.
  bool is_posting(const connection* client) const { return posting_.contains(client); }

  // Sends the client's command without waiting for its reply.
  void post(connection& client);
  // Whether the most recently used connection is still owed a reply.
  bool owed() const;
  // Waits for the replies to all posted commands. Returns false if some did not arrive.
  task<bool> settle(time_point deadline);

  // REQUIRES: called before the destructor.
  task<void> close();

 private:
  task<loan> take(time_point deadline);
  void pass_turn();
  task<void> run_posted(const connection* client, std::string command);

  loop* loop_;
  std::function<void(duration)> on_wait_;
  std::function<void(std::uint32_t, bool)> on_queue_;
  duration allowance_;
  std::vector<std::unique_ptr<connection>> all_;
  std::vector<connection*> idle_;  // the most recently used is last
  std::size_t available_;          // idle connections that no woken client is about to take
  wait_queue waiters_;
  scope background_;
  std::multiset<const connection*> posting_;  // clients whose posted command is in progress
  wait_queue posted_;
};

}  // namespace lockmark::redis
