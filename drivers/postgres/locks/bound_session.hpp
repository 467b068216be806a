// Sessions whose locks belong to connections: a connection stays with its client while it holds a
// key, and a broken connection has lost it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "drivers/postgres/locks/lock_session.hpp"

namespace lockmark::postgres {

// What such a lock says to the server, and what the server means. One for all sessions of a driver.
struct bound_lock {
  statement lock;    // its value is the key's
  statement unlock;  // its value, too; answers whether there was a lock. Not of transactions
  statement insert;  // of a row that `lock` did not find; returns it if it is new. May be empty
  statement update;  // of the stock, which `lock` then selects. May be empty
  std::function<std::string(std::uint32_t key)> value_of;
  // A hold is an open transaction, begun with the lock's statement and ended by COMMIT. How often
  // its owner has acquired it is counted here; otherwise the server counts.
  bool in_transaction = false;
  bool waits = true;              // for the holder, in the server; otherwise the statement tries
  bool limits_statement = false;  // statement_timeout ends a wait, instead of lock_timeout
  // Whether this answer is a grant. Throws no_server for one that cannot be.
  outcome<grant> (*judge)(const answer& a) = nullptr;

  statement begin{"begin", "BEGIN"};
  statement commit{"commit", "COMMIT"};
  statement rollback{"rollback", "ROLLBACK"};
  statement lift_limit{"lift_limit", "SET LOCAL statement_timeout = 0"};

  // Those that its sessions need.
  std::vector<const statement*> prepared() const;
};

class bound_session final : public lock_session, public row_session {
 public:
  bound_session(const opening& o, const bound_lock& how)
      : lock_session(o), lock_(how), members_(o.who.clients) {}

  task<outcome<grant>> acquire(request r) override;
  task<outcome<nothing>> release(request r) override;
  // False while a client whose connection broke in a hold has not acquired again.
  bool alive() const override;

  row_session* rows() override { return this; }
  task<outcome<std::uint64_t>> read(const request& r) override;
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t token) override;

 private:
  struct hold {
    std::uint32_t key = 0;
    connection* link = nullptr;
    unsigned depth = 0;  // how often its owner has acquired it
    std::uint64_t sold = 0;
  };
  struct member {
    std::vector<hold> holds;
    bool lost = false;  // a connection broke that held a key
  };

  hold* find(request r);
  bool is_intact(request r, connection& c);
  bool holds_any_on(request r, const connection& c) const;
  void drop_holds_on(request r, connection& c);
  void send(connection& c, request r, const statement& what, bool begins, bool is_try) const;
  task<answer> create_row(connection& c, request r, bool is_try) const;
  task<outcome<grant>> clear_up(connection& c, request r, outcome<grant> end, bool may_be_taken);
  void send_unlock(connection& c, request r, const statement& end_transaction) const;
  outcome<grant> failed(connection& c, const answer& a, request r) const;
  task<bool> undo(connection& c, request r) const;
  outcome<nothing> judge_release(connection& c, const answer& a) const;

  const bound_lock& lock_;
  std::vector<member> members_;  // by client
};

}  // namespace lockmark::postgres
