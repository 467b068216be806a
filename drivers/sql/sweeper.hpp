// Sessions of locks whose old rows are deleted by a background task, even if they are still held.
#pragma once

#include <algorithm>
#include <atomic>
#include <string>

#include "drivers/sql/options.hpp"
#include "drivers/sql/route.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/backoff.hpp"

namespace lockmark::sql {

inline constexpr lock_option sweep_option{
    .name = "sweep",
    .values = "a duration such as 30s or 500ms; off",
    .preset = "30s",
    .help =
        "the age at which a background task deletes a lock's row, even if the lock is still held",
    .accepts = accepts_sweep,
    .timing = option_timing::sweeps};

// Shared by the sessions of a driver, of which one at a time sweeps.
struct sweep_plan {
  explicit sweep_plan(const option_values& options)
      : age(read_sweep(options.at("sweep")).value_or(duration::zero())) {}

  bool is_on() const { return age > duration::zero(); }
  std::int64_t age_us() const { return age / std::chrono::microseconds{1}; }

  const duration age;
  std::atomic_flag is_taken;
};

// `Session` is a backend's basic_session. The sweeps have a dedicated connection.
template <class Session>
class swept_session : public Session {
 public:
  // `statement` deletes the rows that are older than the plan's age.
  swept_session(const Session::opening_type& o, sweep_plan& plan, std::string statement)
      : Session(o),
        plan_(plan),
        sweeps_(plan.is_on() && !plan.is_taken.test_and_set()),
        connector_(o.connector.for_other_statements()),
        statement_(std::move(statement)),
        link_(o.l, counters_),
        stopped_(o.l),
        background_(o.l) {}

  task<void> connect(time_point deadline) final {
    co_await Session::connect(deadline);
    if (sweeps_) background_.spawn(sweep_until_stopped());
  }

  // Waits for a sweep in progress. The next session takes over the plan, because the lock probe's
  // sessions end before those of the load begin.
  task<void> close() final {
    if (sweeps_) {
      stopped_.set();
      plan_.is_taken.clear();
      co_await background_.join();
    }
    co_await Session::close();
  }

  traffic sent() const final {
    traffic all = Session::sent();
    all += counters_;
    all += Session::connector_type::uncounted_traffic(link_);
    return all;
  }

 protected:
  // For a row that was inserted at `asked` or later.
  grant grant_since(time_point asked) const {
    return {.valid_until = plan_.is_on() ? asked + plan_.age : time_point::max()};
  }

 private:
  static constexpr duration shortest_interval = std::chrono::milliseconds{5};
  static constexpr duration longest_interval = std::chrono::seconds{1};
  static constexpr duration sweep_timeout = std::chrono::seconds{1};

  task<void> sweep_until_stopped() {
    const duration interval = std::clamp(plan_.age / 4, shortest_interval, longest_interval);
    while (true) {
      const bool stopped = co_await stopped_.wait_until(this->loop_.now() + interval);
      if (stopped) break;
      co_await sweep(this->loop_);
    }
    link_.quit();
  }

  // Failures are ignored, because the next sweep deletes the same rows.
  task<void> sweep(loop& l) {
    const time_point deadline = l.now() + sweep_timeout;
    if (!connector_.is_usable(link_)) {
      link_.drop();
      if (l.now() < retry_at_) co_return;
      const reached login = co_await connector_.connect(l, link_, deadline, login_kind::reconnect);
      if (login.failed()) {
        retry_at_ = l.now() + retry_delay_.next();
        co_return;
      }
      retry_delay_.reset();
    }
    const auto reply = co_await link_.query(statement_, deadline);
    if (Session::connector_type::needs_reconnect(reply)) link_.drop();
  }

  sweep_plan& plan_;
  const bool sweeps_;
  Session::connector_type connector_;
  std::string statement_;
  backoff retry_delay_;
  time_point retry_at_{};
  traffic counters_;
  Session::connection_type link_;
  signal stopped_;
  scope background_;
};

}  // namespace lockmark::sql
