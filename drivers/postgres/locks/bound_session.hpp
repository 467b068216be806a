// Ends the holds and the failed attempts of locks that belong to a PostgreSQL connection; see
// drivers/sql/bound_session.hpp.
#pragma once

#include <string>
#include <vector>

#include "drivers/postgres/locks/lock_session.hpp"
#include "drivers/sql/bound_session.hpp"

namespace lockmark::postgres {

// The statements of a lock with hold_scope::transaction: its own, and those around them.
std::vector<statement> in_transaction(std::vector<statement> own);

// A lock with hold_scope::session needs a statement "unlock", which returns whether it was held.
class bound_session : public sql::basic_bound_session<lock_session> {
 protected:
  // `waits`: the lock's statement waits for the holder. Otherwise it tries once.
  bound_session(const opening& o, sql::hold_scope kind, bool waits)
      : basic_bound_session(o, kind), waits_(waits) {}

  // The parameter of the lock's statements.
  virtual std::string value_of(const request& r) const = 0;

  task<outcome<grant>> recover(lock_call& call, answer& reply) override;
  connection::pending send_unlock(connection& c, const request& r) final {
    return end_hold(c, r, commit_);
  }
  outcome<nothing> judge_unlock(connection& c, const answer& a) final;

  // Null unless the call starts a transaction.
  const statement* begin_for(const lock_call& call) const {
    return call.r.joins ? nullptr : begin_;
  }
  connection::pending blocking_reply(const lock_call& call) const {
    return call.link.reply(call_limits{call.r}.blocking_reply_by(loop_.now()));
  }

  const bool waits_;
  const statement& lock_ = *prepared("lock");

 private:
  connection::pending end_hold(connection& c, const request& r, const statement* end_transaction);
  outcome<grant> failed(connection& c, const answer& a, const request& r) const;

  const statement* const unlock_ = prepared("unlock");
  const statement* const begin_ = prepared("begin");
  const statement* const commit_ = prepared("commit");
  const statement* const rollback_ = prepared("rollback");
};

}  // namespace lockmark::postgres
