// Opens MySQL connections for the pool and the sweeper; see drivers/sql/connector.hpp.
#pragma once

#include <cstdint>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/killer.hpp"
#include "drivers/mysql/connection/route.hpp"

namespace lockmark::mysql {

class connector {
 public:
  using connection_type = connection;
  using login_result = reached;
  using reply_type = answer;

  // `hosts` must outlive this.
  connector(route& hosts, const instance& who, session_settings settings = {})
      : route_(hosts), instance_(who.number), settings_(settings) {}

  // Has `k` tag each new connection, so that it can cancel the connection's lock waits.
  void tag_with(killer& k) { killer_ = &k; }

  const endpoint& current_server() const { return route_.at(instance_); }

  bool is_usable(connection& link) const {
    return !link.broken() && route_.leads_to(link.where(), instance_);
  }

  task<reached> connect(loop& l, connection& link, time_point deadline, sql::login_kind kind) const;

  static bool needs_failover(const answer& reply) {
    return !reply.done() && is_for_another_server(reply.error);
  }

  // A MySQL connection counts its traffic as it goes.
  static traffic uncounted_traffic(const connection&) { return {}; }

 private:
  route& route_;
  std::uint32_t instance_;
  session_settings settings_;
  killer* killer_ = nullptr;
};

}  // namespace lockmark::mysql
