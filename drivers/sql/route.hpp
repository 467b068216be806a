// Chooses the writable server among a target's hosts.
//
// Each driver has one route, which all its sessions and threads share. A session that finds another
// server takes the others along, because locks on different servers do not exclude each other.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "drivers/sql/login_time.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::sql {

// The result of a login.
struct reached {
  std::string why{};       // a sentence about each server; empty after a success
  bool for_good = false;   // all refused the login, and will refuse later ones too
  bool read_only = false;  // a server answered, but accepts no writes
  bool full = false;       // a server has no free connection; only PostgreSQL reports this
  std::string_view read_only_cause{};  // of a single server: "it is a standby"

  bool failed() const { return !why.empty(); }
};

template <class Endpoint>
class basic_route {
 public:
  // With `all_write`, the instances are spread over the hosts. Otherwise they share one.
  explicit basic_route(std::vector<Endpoint> hosts, bool all_write = false)
      : hosts_(std::move(hosts)), all_write_(all_write), places_(all_write ? hosts_.size() : 1) {
    for (std::size_t i = 0; i < places_.size(); ++i) places_[i] = i;
  }

  const std::vector<Endpoint>& hosts() const { return hosts_; }
  bool all_write() const { return all_write_; }

  // The last known server of an instance.
  const Endpoint& at(std::uint32_t instance = 0) const {
    return hosts_[places_[instance % places_.size()]];
  }
  bool leads_to(const Endpoint& where, std::uint32_t instance = 0) const {
    return &at(instance) == &where;
  }

  // Logs in to one server, and fails unless it is writable. `has_moved`: another one has failed.
  using login = std::function<task<reached>(const Endpoint&, bool has_moved, time_point deadline)>;

  // Tries the instance's last known server, and then the others. Each gets a share of the time.
  task<reached> try_hosts(loop& l, std::uint32_t instance, login_kind kind, time_point deadline,
                          login try_one) {
    std::atomic<std::size_t>& place = places_[instance % places_.size()];
    const std::size_t first = place;
    const std::size_t count = hosts_.size();
    reached all{.for_good = true};
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t which = (first + i) % count;
      const duration share = login_time_.share(which, count - i, deadline - l.now(), kind);
      reached one = co_await try_one(hosts_[which], i > 0, l.now() + share);
      login_time_.record(which, !one.failed());
      if (!one.failed()) {
        place = which;
        co_return one;
      }
      all.why += (all.failed() ? "; " : "") + one.why;
      all.for_good = all.for_good && one.for_good;
      all.read_only = all.read_only || one.read_only;
      all.full = all.full || one.full;
    }
    co_return all;
  }

 private:
  const std::vector<Endpoint> hosts_;
  const bool all_write_;
  std::vector<std::atomic<std::size_t>> places_;  // indices of hosts_, by instance
  login_time login_time_{hosts_.size()};
};

// Connects to the writable server with the backend's route::reach(). Throws no_server.
template <class Connection, class Route>
task<void> reach_or_throw(loop& l, Connection& c, Route& way, time_point deadline) {
  const reached there = co_await way.reach(l, c, deadline);
  if (there.failed()) throw no_server(there.why);
}

// Repeats a login for half of the time while the server is read-only or full. A failover may be in
// progress, or the server may still count the run's closed connections. Throws no_server.
inline task<void> connect_patiently(loop& l, time_point deadline,
                                    std::function<task<reached>()> log_in) {
  const time_point give_up_at = l.now() + (deadline - l.now()) / 2;
  for (backoff delay;;) {
    const reached there = co_await log_in();
    if (!there.failed()) co_return;
    const time_point retry_at = l.now() + delay.next();
    if (!(there.read_only || there.full) || retry_at >= give_up_at) throw no_server(there.why);
    co_await l.sleep_until(retry_at);
  }
}

}  // namespace lockmark::sql
