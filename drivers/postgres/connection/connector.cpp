#include "drivers/postgres/connection/connector.hpp"

namespace lockmark::postgres {

task<reached> connector::connect(loop& l, connection& link, time_point deadline,
                                 sql::login_kind kind) const {
  reached login = co_await route_.reach(l, link, deadline, kind);
  if (login.failed()) co_return login;
  const answer reply = co_await greet(link, setup_, deadline);
  if (reply.done()) co_return login;
  login.why = sentence(link.where(), "begin a session", reply);
  if (reply.sqlstate == "42P01") {
    login.why += "; the run's table was dropped, or this address leads to several servers";
  } else if (reply.sqlstate == "42P05") {
    login.why +=
        "; a pooler reuses sessions without resetting them. In Pgpool-II, add DISCARD ALL to "
        "reset_query_list";
  }
  login.for_good = is_permanent(reply.sqlstate);
  link.drop();
  co_return login;
}

}  // namespace lockmark::postgres
