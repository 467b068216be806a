// Divides the time limit of a login among the hosts of a list.
//
// Equal shares leave a hung host soon, as a failover requires. But when a run starts, all clients
// log in at once, which is slow even on a healthy host, and one timeout ends the run. For those
// logins, a host that is known to work gets most of the time, however long the list is.
#pragma once

#include <atomic>
#include <cassert>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark::sql {

enum class login_kind : std::uint8_t { initial, reconnect };

// Thread-safe.
class login_time {
 public:
  explicit login_time(std::size_t hosts) : last_login_worked_(hosts) {}

  // `hosts_left` includes `host`.
  duration share(std::size_t host, std::size_t hosts_left, duration left, login_kind kind) const {
    assert(hosts_left > 0 && hosts_left <= last_login_worked_.size());
    if (hosts_left > 1 && kind == login_kind::initial && last_login_worked_[host]) {
      return left - (left / reserve_divisor);
    }
    return left / static_cast<duration::rep>(hosts_left);
  }

  void record(std::size_t host, bool worked) { last_login_worked_[host] = worked; }

 private:
  // A fifth remains for the other hosts, in case the working one has just failed.
  static constexpr int reserve_divisor = 5;

  std::vector<std::atomic<bool>> last_login_worked_;
};

}  // namespace lockmark::sql
