// A session's background task that deletes expired lock rows over a dedicated connection.
#pragma once

#include <algorithm>
#include <atomic>
#include <string>

#include "drivers/sql/connector.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::sql {

template <backend_connector Connector>
class sweeper {
 public:
  // Runs `statement`, which deletes the rows older than `age`, about four times per `age`.
  // The caller has set `is_running`, which keeps the driver's other sessions from sweeping. stop()
  // clears it, because the lock probe's sessions end before those of the load begin.
  sweeper(loop& l, Connector connector, std::string statement, duration age,
          std::atomic_flag& is_running)
      : loop_(l),
        is_running_(is_running),
        connector_(connector),
        statement_(std::move(statement)),
        interval_(std::clamp(age / 4, shortest_interval, longest_interval)),
        link_(l, counters_),
        stopped_(l),
        background_(l) {}

  void start() { background_.spawn(run()); }

  // Waits for a sweep in progress, which takes at most sweep_timeout.
  task<void> stop() {
    stopped_.set();
    is_running_.clear();
    return background_.join();
  }

  traffic sent() const {
    traffic total = counters_;
    total += Connector::uncounted_traffic(link_);
    return total;
  }

 private:
  static constexpr duration shortest_interval = std::chrono::milliseconds{5};
  static constexpr duration longest_interval = std::chrono::seconds{1};
  static constexpr duration sweep_timeout = std::chrono::seconds{1};

  task<void> run() {
    while (true) {
      const bool stopped = co_await stopped_.wait_until(loop_.now() + interval_);
      if (stopped) break;
      co_await sweep();
    }
    link_.quit();
  }

  // Failures are ignored, because the next sweep deletes the same rows.
  task<void> sweep() {
    const time_point deadline = loop_.now() + sweep_timeout;
    if (!connector_.is_usable(link_)) {
      link_.drop();
      if (loop_.now() < retry_at_) co_return;
      const auto login = co_await connector_.connect(loop_, link_, deadline, login_kind::reconnect);
      if (login.failed()) {
        retry_at_ = loop_.now() + retry_delay_.next();
        co_return;
      }
      retry_delay_.reset();
    }
    const auto reply = co_await link_.query(statement_, deadline);
    if (Connector::needs_failover(reply)) link_.drop();
  }

  loop& loop_;
  std::atomic_flag& is_running_;
  Connector connector_;
  std::string statement_;
  duration interval_;
  backoff retry_delay_;
  time_point retry_at_{};
  traffic counters_;
  typename Connector::connection_type link_;
  signal stopped_;
  scope background_;
};

}  // namespace lockmark::sql
