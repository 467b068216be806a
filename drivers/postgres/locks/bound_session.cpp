#include "drivers/postgres/locks/bound_session.hpp"

namespace lockmark::postgres {

std::vector<statement> in_transaction(std::vector<statement> own) {
  own.insert(own.begin(), {"begin", "BEGIN"});
  own.push_back({"commit", "COMMIT"});
  own.push_back({"rollback", "ROLLBACK"});
  return own;
}

// A transaction has to be ended. A session may have the lock although its statement failed: a limit
// of the wait that runs out as the lock is granted is reported after the grant.
task<outcome<grant>> bound_session::recover(lock_call& call, answer& reply) {
  connection& c = call.link;
  const outcome<grant> end = reply.done() ? refusal::busy : failed(c, reply, call.r);
  const bool may_be_taken = in_transaction_ || (!reply.done() && !call.is_held);
  if (!end.refused() || !may_be_taken || !c.connected()) co_return end;
  const answer undone = co_await end_hold(c, call.r, rollback_);
  if (undone.done()) co_return end;
  pool_.report(sentence(c.where(), "undo a failed attempt", undone));
  c.drop();
  if (!in_transaction_) co_return doubt::connection_lost;
  co_return end;
}

connection::pending bound_session::end_hold(connection& c, const request& r,
                                            const statement* end_transaction) {
  if (in_transaction_) return connector::execute(c, execution(*end_transaction), reply_by(r));
  const std::string value = value_of(r);
  return connector::execute(c, execution(*unlock_, value), reply_by(r));
}

// The lock was certainly not taken, unless the answer is unknown.
outcome<grant> bound_session::failed(connection& c, const answer& a, const request& r) const {
  c.wait_limit_ms = 0;  // rolled back with the statement
  // An administrator's cancel request has the same SQLSTATE as statement_timeout, but comes early.
  const bool timed_out =
      a.sqlstate == state::lock_not_available ||
      (a.sqlstate == state::query_canceled && loop_.now() + late_end >= r.deadline);
  if (!a.unknown && timed_out && waits_) return refusal::deadline;
  if (!a.unknown && a.sqlstate == state::lock_not_available) return refusal::busy;
  if (report_conflict(a)) return a.sqlstate == state::deadlock ? refusal::deadlock : refusal::busy;
  pool_.report(sentence(c.where(), "acquire a lock", a));
  if (a.unknown) return *a.unknown;
  if (is_permanent(a.sqlstate)) throw no_server(sentence(c.where(), "acquire a lock", a));
  if (connector::needs_reconnect(a)) c.drop();
  return refusal::unavailable;
}

// A connection without an answer is cut: the server then frees the lock when it notices.
outcome<nothing> bound_session::judge_unlock(connection& c, const answer& a) {
  // A serializable transaction can be rolled back at its COMMIT.
  if (in_transaction_ && report_conflict(a)) {
    c.wait_limit_ms = 0;
    return refusal::not_owner;
  }
  if (!a.done()) {
    pool_.report(sentence(c.where(), "release a lock", a));
    c.drop();
    return a.unknown.value_or(doubt::connection_lost);
  }
  if (!in_transaction_ && !a.at(0, 1).truth(0)) return refusal::not_owner;
  return nothing{};
}

}  // namespace lockmark::postgres
