#include "drivers/postgres/locks/bound_session.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <limits>

#include "drivers/postgres/connection/errors.hpp"

namespace lockmark::postgres {

std::vector<const statement*> bound_lock::prepared() const {
  if (!in_transaction) return {&lock, &unlock};
  std::vector<const statement*> all{&begin, &lock, &insert, &update, &commit, &rollback};
  std::erase_if(all, [](const statement* s) { return s->sql.empty(); });
  if (!update.sql.empty()) all.push_back(&lift_limit);
  return all;
}

task<outcome<grant>> bound_session::acquire(request r) {
  const bool is_try = r.deadline <= loop_.now();
  member& m = members_[r.client];
  hold* const held = find(r);
  if (held != nullptr && lock_.in_transaction) {
    ++held->depth;
    co_return grant{};
  }
  if (r.joins && (m.holds.empty() || !is_intact(r, *m.holds.back().link))) {
    co_return refusal::unavailable;
  }
  connection* c = held != nullptr ? held->link
                  : r.joins       ? m.holds.back().link
                                  : pool_.at_hand(r.client);
  if (c == nullptr) {
    const outcome<connection*> lent = co_await pool_.borrow(r.client, r);
    if (!lent.done()) co_return lent.without_value<grant>();
    c = lent.value();
  }
  send(*c, r, lock_.lock, lock_.in_transaction && !r.joins, is_try);
  co_await c->ended(call_limits{r}.blocking_reply_by(loop_.now()));
  answer a = c->answered();
  if (!lock_.insert.sql.empty() && a.done() && a.empty()) a = co_await create_row(*c, r, is_try);
  const outcome<grant> end = a.done() ? lock_.judge(a) : failed(*c, a, r);
  if (!end.done()) {
    co_return co_await clear_up(*c, r, end, lock_.in_transaction || (!a.done() && held == nullptr));
  }
  if (held == nullptr) {
    m.holds.push_back({r.key, c, 1, lock_.update.sql.empty() ? 0 : a.at(0, 1).number(0)});
    m.lost = false;
  } else {
    ++held->depth;
  }
  co_return end;
}

// The INSERT waits for a transaction that is inserting the same row, which then has to be locked.
task<answer> bound_session::create_row(connection& c, request r, bool is_try) const {
  answer a;
  for (const statement* next : {&lock_.insert, &lock_.lock}) {
    send(c, r, *next, false, is_try);
    co_await c.ended(call_limits{r}.blocking_reply_by(loop_.now()));
    a = c.answered();
    if (!a.done() || !a.empty()) break;
  }
  co_return a;
}

// After an acquire that was not granted. A rollback also frees the attempt's earlier keys, so the
// refusal must not invite a retry.
task<outcome<grant>> bound_session::clear_up(connection& c, request r, outcome<grant> end,
                                             bool may_be_taken) {
  if (end.refused() && may_be_taken) {
    const bool undone = co_await undo(c, r);
    if (!undone && !lock_.in_transaction) end = doubt::connection_lost;
  }
  if (r.joins && lock_.in_transaction && end.refused(refusal::busy)) end = refusal::deadline;
  if (lock_.in_transaction || !holds_any_on(r, c)) drop_holds_on(r, c);
  co_return end;
}

// The shortest statement_timeout can also end a statement that waits for nobody. A try therefore
// uses lock_timeout, so that it always gets a free lock.
//
// A limit that is local to the acquire takes two more statements, which lowers the TPS. So a limit
// stays in the session if it is at least the time allowed for a reply: a COMMIT or ROLLBACK that it
// could cancel is overdue already. The holder's UPDATE may take longer, and runs without a limit.
void bound_session::send(connection& c, request r, const statement& what, bool begins,
                         bool is_try) const {
  const std::string value = lock_.value_of(r.key);
  const step main = execution(what, value);
  const statement* const begin = begins ? &lock_.begin : nullptr;
  if (!lock_.waits) return send_limited(c, r, main, begin, "");
  if (!lock_.limits_statement) return send_limited(c, r, main, begin, "lock_timeout");
  if (is_try) return send_limited_locally(c, r, main, begin, "lock_timeout");
  const duration reply_time = std::max(r.command_timeout, call_limits::default_reply_time);
  if (std::chrono::milliseconds{timeout_ms(r)} < reply_time) {
    return send_limited_locally(c, r, main, begin, "statement_timeout");
  }
  const bool writes = !lock_.update.sql.empty();
  if (writes && !begins) c.wait_limit_ms = 0;  // an earlier key's acquire has lifted it
  send_limited(c, r, main, begin, "statement_timeout", writes ? &lock_.lift_limit : nullptr);
}

task<outcome<std::uint64_t>> bound_session::read(const request& r) {
  const hold* const held = find(r);
  if (held == nullptr) co_return refusal::unavailable;
  co_return held->sold;
}

// After an error, the release's COMMIT rolls the transaction back.
task<outcome<nothing>> bound_session::write(const request& r, std::uint64_t sold, std::uint64_t) {
  const hold* const held = find(r);
  if (held == nullptr) co_return refusal::unavailable;
  connection& c = *held->link;
  const std::string name = lock_.value_of(r.key);
  const std::string value = std::to_string(sold);
  c.send(execution(lock_.update, name, value));
  co_await c.ended(reply_by(r));
  const answer a = c.answered();
  if (!a.done()) co_return failed_write(c, a);
  if (a.affected() > 0) co_return nothing{};
  c.drop();  // the release must not commit the attempt's other rows
  co_return refusal::conflict;
}

void bound_session::send_unlock(connection& c, request r, const statement& end_transaction) const {
  if (lock_.in_transaction) return c.send(execution(end_transaction));
  const std::string value = lock_.value_of(r.key);
  c.send(execution(lock_.unlock, value));
}

// The lock was certainly not taken, unless the answer is unknown.
outcome<grant> bound_session::failed(connection& c, const answer& a, request r) const {
  c.wait_limit_ms = 0;  // rolled back with the statement
  // An administrator's cancel request has the same SQLSTATE as statement_timeout, but comes early.
  const bool timed_out =
      a.sqlstate == state::lock_not_available ||
      (a.sqlstate == state::query_canceled && loop_.now() + late_end >= r.deadline);
  if (!a.unknown && timed_out && lock_.waits) return refusal::deadline;
  if (!a.unknown && a.sqlstate == state::lock_not_available) return refusal::busy;
  if (report_conflict(a)) return a.sqlstate == state::deadlock ? refusal::deadlock : refusal::busy;
  pool_.report(sentence(c.where(), "acquire a lock", a));
  if (a.unknown) return *a.unknown;
  if (is_permanent(a.sqlstate)) throw no_server(sentence(c.where(), "acquire a lock", a));
  if (is_for_another_server(a.sqlstate) || is_of_a_spoilt_session(a.sqlstate)) c.drop();
  return refusal::unavailable;
}

// A transaction has to be ended. A session may have the lock although its statement failed: a limit
// of the wait that runs out as the lock is granted is reported after the grant.
task<bool> bound_session::undo(connection& c, request r) const {
  if (!c.connected()) co_return true;  // it may only be read, so there is no lock
  send_unlock(c, r, lock_.rollback);
  co_await c.ended(reply_by(r));
  const answer a = c.answered();
  if (a.done()) co_return true;
  pool_.report(sentence(c.where(), "undo a failed attempt", a));
  c.drop();
  co_return false;
}

task<outcome<nothing>> bound_session::release(request r) {
  hold* const held = find(r);
  if (held == nullptr) co_return refusal::not_owner;
  connection& c = *held->link;
  const unsigned depth = --held->depth;
  if (depth == 0)
    std::erase_if(members_[r.client].holds, [&](const hold& h) { return h.key == r.key; });
  const bool is_last = !holds_any_on(r, c);
  if (!is_last && lock_.in_transaction) co_return nothing{};
  send_unlock(c, r, lock_.commit);
  co_await c.ended(reply_by(r));
  const outcome<nothing> end = judge_release(c, c.answered());
  if (is_last) pool_.give_back(r.client, c);
  if (!end.done()) members_[r.client].lost = true;
  co_return end;
}

// A connection without an answer is cut: the server then frees the lock when it notices.
outcome<nothing> bound_session::judge_release(connection& c, const answer& a) const {
  // A serializable transaction can be rolled back at its COMMIT.
  if (lock_.in_transaction && report_conflict(a)) {
    c.wait_limit_ms = 0;
    return refusal::not_owner;
  }
  if (!a.done()) {
    pool_.report(sentence(c.where(), "release a lock", a));
    c.drop();
    return a.unknown.value_or(doubt::connection_lost);
  }
  if (!lock_.in_transaction && !a.at(0, 1).truth(0)) return refusal::not_owner;
  return nothing{};
}

bool bound_session::alive() const {
  return std::ranges::none_of(members_, [](const member& m) {
    return m.lost || std::ranges::any_of(m.holds, [](const hold& h) { return h.link->broken(); });
  });
}

// The hold of the request's client on its key, if any.
bound_session::hold* bound_session::find(request r) {
  member& m = members_[r.client];
  const auto held = std::ranges::find(m.holds, r.key, &hold::key);
  return held != m.holds.end() && is_intact(r, *held->link) ? &*held : nullptr;
}

// The holds on a broken connection are lost. They are noted, and the connection is given back.
bool bound_session::is_intact(request r, connection& c) {
  if (!c.broken()) return true;
  members_[r.client].lost = true;
  const std::string error = c.drop_broken();
  pool_.report(fmt::format("{}: the connection of a lock holder was closed{}{}", c.where().shown(),
                           error.empty() ? "" : ": ", error));
  drop_holds_on(r, c);
  return false;
}

bool bound_session::holds_any_on(request r, const connection& c) const {
  return std::ranges::count(members_[r.client].holds, &c, &hold::link) > 0;
}

void bound_session::drop_holds_on(request r, connection& c) {
  std::erase_if(members_[r.client].holds, [&](const hold& h) { return h.link == &c; });
  pool_.give_back(r.client, c);
}

}  // namespace lockmark::postgres
