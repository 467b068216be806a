// What the sessions of all locks on PostgreSQL share: their connections, and statements that are
// each a transaction of their own.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/connector.hpp"
#include "drivers/sql/pool.hpp"

namespace lockmark::postgres {

// The surroundings of a new session. All but `who` outlive it.
struct opening {
  loop& l;
  route& way;
  const greeting& hello;
  const instance& who;
};

class lock_session : public session {
 public:
  explicit lock_session(const opening& o);

  // Opens one connection per client. Called once, first. Throws no_server.
  virtual task<void> connect(time_point deadline);

  task<outcome<grant>> renew(request) override { co_return refusal::not_owner; }
  task<outcome<nothing>> work(request r) override;
  bool alive() const override { return true; }  // rows outlive connections
  task<void> close() override;
  traffic sent() const override;
  std::string server() const override;

 protected:
  // Executes one statement for the request's client. Done: the server did. Refused: it certainly
  // did not happen; `busy` if others were in its way. Throws no_server ("cannot `doing`") if no
  // later attempt can fare better. The step's values must stay until the end.
  task<outcome<answer>> ask(request r, step s, std::string_view doing) {
    return ask(pool_, r, s, doing);
  }

  // The same for a holder's statement. Above read committed, the server may reject it with error
  // 40001, and expects the client to send it again.
  task<outcome<answer>> insist(request r, step s, std::string_view doing);

  // Reports the error and returns true if the statement lost to a concurrent transaction.
  bool report_conflict(const answer& failed) const;

  // insist() for a change of rows: refused as `none` if there were no such rows, as unavailable if
  // others were in its way.
  task<outcome<nothing>> change(request r, step s, std::string_view doing, refusal none);

  // A wait may end this much after its deadline, so that the next one can keep the same timeout.
  static constexpr std::chrono::milliseconds late_end{10};

  // Sends a step, after `begin` unless that is null. Unless `timeout` is empty, that setting makes
  // the server end the step at the request's deadline. `then`, if given, is a SET that follows it.
  //
  // The setting stays for later statements. It cannot end the commit of a step outside a
  // transaction, because the server stops the timer before it reads the Sync message that commits.
  void send_limited(connection& c, const request& r, const step& main, const statement* begin,
                    std::string_view timeout, const statement* then = nullptr) const;

  // The same inside a transaction, with a timeout that applies to this step alone. It is lifted in
  // the same round trip, or undone by the step's failure, so it never cancels the holder's UPDATE,
  // COMMIT or ROLLBACK.
  void send_limited_locally(connection& c, const request& r, const step& main,
                            const statement* begin, std::string_view timeout) const;

  // The timeout that ends a wait at the request's deadline. At least 1, because 0 means none.
  std::int64_t timeout_ms(const request& r) const;

  // The outcome of a statement on the stock. Throws no_server as ask() does.
  outcome<nothing> failed_write(connection& c, const answer& failed) const;

  // The time limit of a statement that is sent now.
  time_point reply_by(const request& r) const { return call_limits{r}.reply_by(loop_.now()); }

  // As stored in rows.
  const std::string& owner(request r) const { return owners_[r.client]; }

  // Stores the name of the request's key until its client's next call.
  const std::string& keep_name(request r, std::string name) {
    return names_[r.client] = std::move(name);
  }

  loop& loop_;
  sql::pool<connector> pool_;

 private:
  task<outcome<answer>> ask(sql::pool<connector>& from, request r, step s, std::string_view doing);

  std::optional<sql::pool<connector>> work_pool_;
  std::vector<std::string> owners_;  // by client
  std::vector<std::string> names_;   // by client
};

}  // namespace lockmark::postgres
