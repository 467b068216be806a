// The command connections of one session, reopened when broken. Each client has its own, unless the
// job sets a pool size. Clients then share that many connections and wait for them in order.
//
// A client that holds unrelated keys has one connection for each, because ending a transaction
// releases all of its locks. The keys of one attempt share a connection; see request::joins.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "drivers/call_limits.hpp"
#include "drivers/sql/connector.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/base/async/wait_queue.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::sql {

template <backend_connector Connector>
class pool {
 public:
  using connection = typename Connector::connection_type;

  pool(loop& l, Connector backend, const instance& who)
      : loop_(l),
        connector_(backend),
        who_(who),
        slots_(is_bounded() ? 1 : who.clients),
        available_(who.connections.pool_size),
        waiters_(l) {}

  // Opens the connections. Throws no_server.
  task<void> fill(time_point deadline) {
    std::function<task<void>(std::size_t)> open_one = [this, deadline](std::size_t client) {
      return log_in(static_cast<std::uint32_t>(client), deadline);
    };
    const std::uint32_t count = who_.connections.connections_for(who_.clients);
    co_await in_lanes(loop_, count, who_.logins, std::move(open_one));
    who_.on_login = nullptr;
  }

  // Reserves an idle, usable connection of this client without waiting. Null if there is none.
  connection* at_hand(std::uint32_t client) {
    if (is_bounded() && available_ == 0) return nullptr;
    slot& s = idle_slot(client);
    if (!connector_.is_usable(s.link)) return nullptr;
    s.borrowed = true;
    if (is_bounded()) {
      --available_;
      who_.on_pool_wait({});
    }
    return &s.link;
  }

  // Reserves a connection and opens it if necessary. Returns `deadline` if the call times out first
  // and `unavailable` if the login fails. Throws no_server if retrying cannot help.
  task<outcome<connection*>> borrow(std::uint32_t client, call_limits limits) {
    if (is_bounded()) {
      const bool admitted = co_await wait_for_turn(client, limits.pool_until());
      if (!admitted) {
        if (limits.queue_refusal() == refusal::unavailable) report(pool_exhausted_cause);
        co_return limits.queue_refusal();
      }
    }
    slot& s = idle_slot(client);
    s.borrowed = true;
    if (connector_.is_usable(s.link)) co_return &s.link;
    const reached login = co_await reconnect(s, limits);
    if (!login.failed() && !limits.has_timed_out(loop_.now())) co_return &s.link;
    give_back(client, s.link);
    if (!login.failed()) co_return refusal::deadline;
    if (login.for_good) throw no_server(login.why);
    report(login.why);
    co_return refusal::unavailable;
  }

  void give_back(std::uint32_t client, const connection& link) {
    const auto holds_link = [&](const auto& s) { return &s->link == &link; };
    (*std::ranges::find_if(slots_of(client), holds_link))->borrowed = false;
    if (is_bounded()) pass_turn();
  }

  void quit() {
    for (auto& client : slots_) {
      for (auto& s : client) s->link.quit();
    }
  }

  // Reports the cause of an unavailable or in-doubt outcome, or of a lost lock.
  void report(std::string_view cause) const { who_.on_error(cause); }
  // Reports the server's error for a statement that lost to a concurrent transaction.
  void report_conflict(std::string_view error) const { who_.on_conflict(error); }

  Connector& connector() { return connector_; }
  const Connector& connector() const { return connector_; }

  // The session's other connections may add their traffic here.
  traffic& counters() { return counters_; }

  traffic sent() const {
    traffic total = counters_;
    for (const auto& client : slots_) {
      for (const auto& s : client) total += Connector::uncounted_traffic(s->link);
    }
    return total;
  }

 private:
  struct slot {
    slot(loop& l, traffic& sent) : link(l, sent) {}

    connection link;
    bool borrowed = false;
    bool was_connected = false;
    std::string last_failure;  // empty after a successful login
    time_point retry_at{};
    backoff retry_delay;
  };

  bool is_bounded() const { return who_.connections.is_pool(); }

  std::vector<std::unique_ptr<slot>>& slots_of(std::uint32_t client) {
    return slots_[is_bounded() ? 0 : client];
  }

  task<bool> wait_for_turn(std::uint32_t client, time_point deadline) {
    if (available_ > 0) {
      --available_;
      who_.on_pool_wait({});
      co_return true;
    }
    const time_point since = loop_.now();
    who_.on_pool_queue(client, true);
    const bool woken = co_await waiters_.wait_until(deadline);
    who_.on_pool_queue(client, false);
    const time_point now = loop_.now();
    who_.on_pool_wait(now - since);
    if (woken && now >= deadline) pass_turn();
    co_return woken&& now < deadline;
  }

  // A free connection goes to the longest waiter, so that a new request cannot overtake it.
  void pass_turn() {
    if (!waiters_.wake_one()) ++available_;
  }

  slot& idle_slot(std::uint32_t client) {
    auto& own = slots_of(client);
    const auto idle = std::ranges::find_if(own, [](const auto& s) { return !s->borrowed; });
    if (idle != own.end()) return **idle;
    return *own.emplace_back(std::make_unique<slot>(loop_, counters_));
  }

  task<void> log_in(std::uint32_t client, time_point deadline) {
    const time_point by = std::min(deadline, loop_.now() + who_.login_within);
    slot& s = *slots_of(client).emplace_back(std::make_unique<slot>(loop_, counters_));
    const reached login = co_await reconnect(s, by, login_kind::initial);
    if (login.failed()) throw no_server(login.why);
    if (who_.on_login) who_.on_login();
  }

  task<reached> reconnect(slot& s, call_limits limits, login_kind kind = login_kind::reconnect) {
    s.link.drop();
    if (!s.last_failure.empty() && loop_.now() < s.retry_at) {
      const time_point deadline = limits.queue_until(loop_.now());
      co_await loop_.sleep_until(std::min(s.retry_at, deadline));
      if (loop_.now() >= deadline) co_return reached{.why = s.last_failure};
    }
    if (s.was_connected) ++counters_.reconnects;
    reached login =
        co_await connector_.connect(loop_, s.link, limits.connect_by(loop_.now()), kind);
    s.last_failure = login.why;
    if (login.failed()) {
      s.retry_at = loop_.now() + s.retry_delay.next();
    } else {
      s.was_connected = true;
      s.retry_delay.reset();
    }
    co_return login;
  }

  loop& loop_;
  Connector connector_;
  instance who_;
  traffic counters_;
  std::vector<std::vector<std::unique_ptr<slot>>> slots_;  // by client, unless bounded
  std::uint32_t available_;  // connections of a bounded pool that nobody has reserved
  wait_queue waiters_;
};

}  // namespace lockmark::sql
