// The PostgreSQL part of the sessions in drivers/sql: connections, the limits of waits, and the
// outcomes of errors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/connection/settings.hpp"
#include "drivers/postgres/connection/tables.hpp"
#include "drivers/sql/session.hpp"

namespace lockmark::postgres {

// See drivers/sql/connector.hpp.
class connector {
 public:
  using connection_type = connection;
  using statement_type = step;  // its values must stay until the answer
  using answer_type = answer;
  using pending_type = connection::pending;

  // Both arguments must outlive this.
  connector(route& hosts, const greeting& setup) : route_(hosts), setup_(setup) {}

  const std::vector<statement>& prepared() const { return setup_.prepared; }

  const endpoint& current_server() const { return route_.at(); }
  task<reached> connect(loop& l, connection& link, time_point deadline, sql::login_kind kind) const;
  bool is_usable(connection& link) const { return !link.broken() && route_.leads_to(link.where()); }
  connector for_other_statements() const { return *this; }

  static step select_one();
  static pending_type execute(connection& link, const step& s, time_point deadline) {
    link.send(s);
    return link.reply(deadline);
  }
  static bool needs_reconnect(const answer& reply) {
    return is_for_another_server(reply.sqlstate) || is_of_a_spoilt_session(reply.sqlstate);
  }
  static std::string explain_lost_hold(connection& link);
  static traffic uncounted_traffic(const connection& link) { return link.on_wire(); }

 private:
  route& route_;
  const greeting& setup_;
};

using opening = sql::basic_opening<connector, table>;

class lock_session : public sql::basic_session<connector, table> {
 public:
  explicit lock_session(const opening& o) : basic_session(o), names_(o.who.clients) {}

 protected:
  // The lock's statement of this name. Null if it has none.
  const statement* prepared(std::string_view name) const;

  outcome<nothing> judge_error(const connection& c, const answer& failed,
                               std::string_view doing) const final;

  // ask() for a holder's statement. Above read committed, the server may reject it with error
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

  // The name of the request's key. It stays valid until the client's next call.
  const std::string& key_name(const request& r) { return names_[r.client] = rows_.key(r.key); }

 private:
  std::vector<std::string> names_;  // by client
};

}  // namespace lockmark::postgres
