#include "drivers/mysql/connection/killer.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/tables.hpp"

namespace lockmark::mysql {
namespace {

// A reply is overdue this long after the deadline, plus two round trips.
constexpr duration server_lag = std::chrono::milliseconds{25};

// How often an overdue waiter checks whether the connection for KILL is free.
constexpr duration turn_interval = std::chrono::milliseconds{10};

}  // namespace

killer::killer(loop& l, traffic& sent, std::string prefix)
    : loop_(l), link_(l, sent), prefix_(std::move(prefix)) {}

// A proxy that speaks the protocol announces a connection id of its own, and may lend the server's
// connection to other clients. Such a connection gets no tag.
task<void> killer::tag(connection& c, time_point deadline) {
  if (!can_kill_) co_return;
  std::string name = random_lock_name(prefix_);
  const time_point sent = loop_.now();
  const answer taken = co_await c.query(
      fmt::format("SELECT GET_LOCK({}, 0) FROM DUAL WHERE CONNECTION_ID()={}", name, c.id()),
      sent + (deadline - sent) / 2);
  round_trip_ = loop_.now() - sent;
  if (taken.scalar() == "1") {
    c.set_tag(std::move(name));
  } else {
    can_kill_ = false;
  }
}

task<answer> killer::wait(connection& c, std::string sql, call_limits limits, server_limit ends) {
  const time_point sent = loop_.now();
  time_point limit = limits.blocking_reply_by(sent);
  // A try gets the same time, so that a KILL does not end a statement that waits for nobody.
  const bool awaits_server = ends == server_limit::at_deadline || limits.wait_until() <= sent;
  const time_point overdue = std::max(sent, limits.wait_until()) + 2 * round_trip_ +
                             (awaits_server ? server_lag : duration::zero());
  c.send(std::move(sql));
  bool has_reply = co_await c.answered(std::min(overdue, limit));
  while (!has_reply && busy_ && !limits.is_exhausted(loop_.now())) {
    has_reply = co_await c.answered(loop_.now() + turn_interval);
  }
  if (!has_reply && !busy_ && can_kill_ && !c.tag().empty()) {
    limit = limits.reply_by(loop_.now());
    busy_ = true;
    const bool is_settled = co_await kill_query(c, limit);
    busy_ = false;
    if (!is_settled) {
      c.drop();
      co_return sql::unanswered<answer>(doubt::deadline);
    }
  }
  co_return co_await c.take(limit);
}

// Ends the statement that the server executes for `whose`, if any. Returns false if the KILL may
// still be under way, and could hit a later statement. If the proof fails, the KILL targets itself
// and ends with an error.
task<bool> killer::kill_query(const connection& whose, time_point deadline) {
  if (link_.broken() || &link_.where() != &whose.where()) {
    link_.drop();
    co_await link_.connect(whose.where(), deadline);
  }
  can_kill_ = link_.connected();
  if (!can_kill_) co_return true;
  const answer a = co_await link_.query(
      fmt::format(
          "KILL QUERY IF(IS_USED_LOCK({0})={1} AND CONNECTION_ID()={2}, {1}, CONNECTION_ID())",
          whose.tag(), whose.id(), link_.id()),
      deadline);
  can_kill_ = a.done() || a.error == error_number::no_such_thread;
  co_return !a.unknown;
}

}  // namespace lockmark::mysql
