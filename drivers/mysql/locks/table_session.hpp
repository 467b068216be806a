// The MySQL part of the sessions in drivers/sql: connections, and the outcomes of errors.
#pragma once

#include <string>
#include <string_view>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/killer.hpp"
#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/tables.hpp"
#include "drivers/sql/bound_session.hpp"
#include "drivers/sql/session.hpp"

namespace lockmark::mysql {

// See drivers/sql/connector.hpp.
class connector {
 public:
  using connection_type = connection;
  using statement_type = std::string;
  using answer_type = answer;
  using pending_type = task<answer>;

  // `hosts` must outlive this.
  connector(route& hosts, std::uint32_t instance, session_settings settings)
      : route_(hosts), instance_(instance), settings_(settings) {}

  // Has `k` tag each new connection, so that it can cancel the connection's lock waits.
  void tag_with(killer& k) { killer_ = &k; }

  const endpoint& current_server() const { return route_.at(instance_); }
  task<reached> connect(loop& l, connection& link, time_point deadline, sql::login_kind kind) const;
  bool is_usable(connection& link) const {
    return !link.broken() && route_.leads_to(link.where(), instance_);
  }
  connector for_other_statements() const { return {route_, instance_, {}}; }

  static std::string select_one() { return "SELECT 1"; }
  static task<answer> execute(connection& link, std::string&& sql, time_point deadline) {
    return link.query(std::move(sql), deadline);
  }
  static bool needs_reconnect(const answer& reply) { return is_for_another_server(reply.error); }
  static std::string explain_lost_hold(connection&) {
    return "the connection was closed while it held a lock (possible causes: a restart, KILL, or "
           "an idle timeout on the server or a proxy)";
  }
  // A MySQL connection counts its traffic as it goes.
  static traffic uncounted_traffic(const connection&) { return {}; }

 private:
  route& route_;
  std::uint32_t instance_;
  session_settings settings_;
  killer* killer_ = nullptr;
};

using opening = sql::basic_opening<connector, table>;

inline session_settings settings_for(const table& rows) {
  return {.transactional = rows.uses().locks, .isolation = rows.isolation()};
}

class table_session : public sql::basic_session<connector, table> {
 public:
  using basic_session::basic_session;

 protected:
  // A duplicate key counts as done, so the callers of ask() see that error.
  outcome<nothing> judge_error(const connection& c, const answer& failed,
                               std::string_view doing) const final;

  // ask() for a change of rows: refused as `none` if there were no such rows, and as `busy` if
  // others were in its way.
  task<outcome<nothing>> change(request r, std::string sql, std::string_view doing, refusal none,
                                refusal busy = refusal::unavailable);

  // These report the cause of an outcome and return the outcome.
  refusal unavailable(std::string_view cause) const;
  doubt in_doubt(const answer& failed) const;
  // For a statement on the stock. Throws no_server as ask() does.
  outcome<nothing> failed_write(connection& c, const answer& failed) const;
};

// Adds the connection that cancels overdue waits.
class bound_session : public sql::basic_bound_session<table_session> {
 public:
  bound_session(const opening& o, sql::hold_scope kind)
      : basic_bound_session(o, kind), killer_(o.l, pool_.counters(), o.rows.prefix()) {
    pool_.connector().tag_with(killer_);
  }

  task<void> close() final {
    killer_.quit();
    return basic_bound_session::close();
  }

 protected:
  killer killer_;
};

}  // namespace lockmark::mysql
