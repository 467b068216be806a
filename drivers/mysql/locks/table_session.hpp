// What the sessions of all locks on MySQL share: their connections, and statements that are each a
// transaction of their own.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drivers/mysql/connection/connector.hpp"
#include "drivers/mysql/connection/tables.hpp"
#include "drivers/sql/pool.hpp"

namespace lockmark::mysql {

// The surroundings of a new session. All but `who` outlive it.
struct opening {
  loop& l;
  route& way;
  const table& rows;
  const instance& who;
};

inline session_settings settings_for(const table& rows) {
  return {.transactional = rows.uses().locks, .isolation = rows.isolation()};
}

class table_session : public session {
 public:
  explicit table_session(const opening& o);

  // Opens one connection per client. Called once, first. Throws no_server.
  virtual task<void> connect(time_point deadline);

  task<outcome<grant>> renew(request) override { co_return refusal::not_owner; }
  task<outcome<nothing>> work(request r) override;
  bool alive() const override { return true; }  // rows outlive connections
  task<void> close() override;
  traffic sent() const override;
  std::string server() const override;

 protected:
  // Executes one statement for the request's client. Done: the server did, or refused it as a
  // duplicate key. Refused: it certainly did not happen; `busy` if others were in its way.
  // Throws no_server ("cannot `doing`") if no later attempt can fare better.
  task<outcome<answer>> ask(request r, std::string sql, std::string_view doing) {
    return ask(pool_, r, std::move(sql), doing);
  }

  // The same for a change of rows: refused as `none` if there were no such rows, and as `busy` if
  // others were in its way.
  task<outcome<nothing>> change(request r, std::string sql, std::string_view doing, refusal none,
                                refusal busy = refusal::unavailable);

  // These report the cause of an outcome and return the outcome.
  refusal unavailable(std::string_view cause) const;
  doubt in_doubt(const answer& failed) const;
  // For a statement on the stock. Throws no_server as ask() does.
  outcome<nothing> failed_write(connection& c, const answer& failed) const;

  // The time limit of a statement that is sent now.
  time_point reply_by(const request& r) const { return call_limits{r}.reply_by(loop_.now()); }

  // The request's owner, as a literal.
  std::string owner(request r) const { return literal(owner_name(id_, r.client)); }

  loop& loop_;
  const table& rows_;
  const std::string id_;
  sql::pool<connector> pool_;

 private:
  task<outcome<answer>> ask(sql::pool<connector>& from, request r, std::string sql,
                            std::string_view doing);

  std::optional<sql::pool<connector>> work_pool_;
};

}  // namespace lockmark::mysql
