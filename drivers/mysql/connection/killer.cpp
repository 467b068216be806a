#include "drivers/mysql/connection/killer.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/tables.hpp"

namespace lockmark::mysql {
namespace {

// A wait that the server ends by itself within this time after the deadline is left to it.
constexpr duration server_lag = std::chrono::milliseconds{10};

constexpr duration round_trip_limit = std::chrono::milliseconds{250};

// MariaDB executes the first comment, and MySQL the second, but only for a SELECT. A limit of 0
// would mean none.
std::string with_time_limit(std::string_view sql, duration limit) {
  const auto ms = std::max<long>(1, std::chrono::ceil<std::chrono::milliseconds>(limit).count());
  const std::size_t verb = sql.find(' ');
  return fmt::format(
      "/*M! SET STATEMENT max_statement_time={}.{:03} FOR */ {} /*+ MAX_EXECUTION_TIME({}) */{}",
      ms / 1000, ms % 1000, sql.substr(0, verb), ms, sql.substr(verb));
}

}  // namespace

time_point clear_up_by(const loop& l, request r) {
  return std::max(r.answer_by(), l.now() + round_trip_limit);
}

killer::killer(loop& l, traffic& sent, std::string prefix)
    : loop_(l), link_(l, sent), prefix_(std::move(prefix)) {}

// A proxy that speaks the protocol announces a connection id of its own, and may lend the server's
// connection to other clients. Such a connection gets no tag.
task<void> killer::tag(connection& c, time_point deadline) {
  if (!can_kill_) co_return;
  std::string name = random_lock_name(prefix_);
  const answer taken = co_await c.query(
      fmt::format("SELECT GET_LOCK({}, 0) FROM DUAL WHERE CONNECTION_ID()={}", name, c.id()),
      loop_.now() + (deadline - loop_.now()) / 2);
  if (taken.scalar() == "1") {
    c.set_tag(std::move(name));
  } else {
    can_kill_ = false;
  }
}

task<waited> killer::wait(connection& c, std::string sql, time_point server_limit, request r) {
  waited end;
  const bool limited = !can_kill_ || c.tag().empty();
  if (limited) {
    sql = with_time_limit(sql, r.deadline - loop_.now());
    server_limit = r.deadline;
  }
  c.send(std::move(sql));
  const bool server_ends_it = server_limit <= r.deadline + server_lag;
  const time_point patience = server_ends_it ? server_limit + server_lag : r.deadline;
  const bool in_time = co_await c.answered(patience);
  if (in_time) {
    end.said = co_await c.take(r.answer_by());
    co_return end;
  }
  end.late = true;
  const time_point limit = clear_up_by(loop_, r);
  bool ending = limited;
  if (!limited) {
    const kill_result killed = co_await kill_query(c, limit);
    ending = killed == kill_result::done;
    if (killed == kill_result::impossible && server_ends_it) {
      ending = co_await c.answered(std::min(limit, loop_.now() + round_trip_limit));
    }
  }
  if (ending) {
    end.said = co_await c.take(limit);
    co_return end;
  }
  c.drop();
  end.said.unknown = doubt::deadline;
  co_return end;
}

// Ends the statement that the server executes for `whose`, if any. Unless the result is unknown, no
// KILL is still under way that could hit a later statement. If the proof fails, the KILL targets
// itself and ends with an error.
task<killer::kill_result> killer::kill_query(const connection& whose, time_point deadline) {
  const bool mine = co_await take_turn(deadline);
  if (!mine) co_return kill_result::impossible;
  if (can_kill_ && (link_.broken() || &link_.where() != &whose.where())) {
    link_.drop();
    co_await link_.connect(whose.where(), deadline);
  }
  kill_result result = kill_result::impossible;
  if (link_.connected()) {
    const answer a = co_await link_.query(
        fmt::format(
            "KILL QUERY IF(IS_USED_LOCK({0})={1} AND CONNECTION_ID()={2}, {1}, CONNECTION_ID())",
            whose.tag(), whose.id(), link_.id()),
        deadline);
    if (a.unknown) result = kill_result::unknown;
    if (a.done() || a.error == error_number::no_such_thread) result = kill_result::done;
  }
  if (result != kill_result::done) can_kill_ = false;
  end_turn();
  co_return result;
}

task<bool> killer::take_turn(time_point deadline) {
  if (!std::exchange(busy_, true)) co_return true;
  signal turn{loop_};
  queue_.push_back(&turn);
  const bool mine = co_await turn.wait_until(deadline);
  if (!mine) std::erase(queue_, &turn);
  co_return mine;
}

void killer::end_turn() {
  busy_ = !queue_.empty();
  if (!busy_) return;
  queue_.front()->set();
  queue_.pop_front();
}

}  // namespace lockmark::mysql
