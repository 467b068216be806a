// Opens PostgreSQL connections for the pool and the sweeper; see drivers/sql/connector.hpp.
#pragma once

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/connection/settings.hpp"

namespace lockmark::postgres {

class connector {
 public:
  using connection_type = connection;
  using login_result = reached;
  using reply_type = answer;

  // Both arguments must outlive this.
  connector(route& hosts, const greeting& setup) : route_(hosts), setup_(setup) {}

  const endpoint& current_server() const { return route_.at(); }

  bool is_usable(connection& link) const { return !link.broken() && route_.leads_to(link.where()); }

  task<reached> connect(loop& l, connection& link, time_point deadline, sql::login_kind kind) const;

  static bool needs_failover(const answer& reply) {
    return !reply.done() && is_for_another_server(reply.sqlstate);
  }

  static traffic uncounted_traffic(const connection& link) { return link.on_wire(); }

 private:
  route& route_;
  const greeting& setup_;
};

}  // namespace lockmark::postgres
