#include "drivers/mysql/connection/connector.hpp"

namespace lockmark::mysql {

task<reached> connector::connect(loop& l, connection& link, time_point deadline,
                                 sql::login_kind kind) const {
  reached login = co_await route_.reach(l, link, instance_, deadline, settings_, kind);
  if (login.failed() || killer_ == nullptr) co_return login;
  co_await killer_->tag(link, deadline);
  // A proxy may reject the tag by closing the connection.
  if (!link.connected()) {
    login = co_await route_.reach(l, link, instance_, deadline, settings_, kind);
  }
  co_return login;
}

}  // namespace lockmark::mysql
