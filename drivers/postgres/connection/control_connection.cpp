#include "drivers/postgres/connection/control_connection.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/postgres/connection/errors.hpp"

namespace lockmark::postgres {

task<reached> control_connection::log_in(time_point deadline) {
  reached there = co_await way_.reach(loop_, link_, deadline);
  // Behind a load balancer, the next connection may reach the primary.
  constexpr int retries = 4;
  for (int n = 0; n < retries && there.read_only && way_.hosts().size() == 1; ++n) {
    const reached again = co_await way_.reach(loop_, link_, deadline);
    if (!again.failed()) there = again;
  }
  if (there.failed() || hello_ == nullptr) co_return there;
  const answer greeted = co_await greet(link_, *hello_, deadline);
  if (!greeted.done()) {
    there.why = sentence(link_.where(), "begin a session", greeted);
    link_.drop();
  }
  co_return there;
}

task<answer> control_connection::try_query(std::string sql, time_point deadline) {
  const reached there = co_await try_connect(deadline);
  if (there.failed()) co_return sql::unanswered<answer>(doubt::connection_lost);
  if (sql.starts_with("SELECT") || sql.starts_with("SHOW") || sql.starts_with("WITH")) {
    sql = on_primary(sql);
  }
  co_return co_await link_.query(std::move(sql), deadline - (deadline - loop_.now()) / 2);
}

task<std::string> control_connection::try_value(std::string sql, time_point deadline) {
  const answer a = co_await try_query(std::move(sql), deadline);
  if (!a.done() || a.empty()) co_return "";
  co_return std::string{a.at(0, 1).cell(0).value_or("")};
}

task<std::string> control_connection::server_identity(time_point deadline) {
  return try_value(fmt::format("SELECT {}", identity_expression), deadline);
}

task<answer> control_connection::query_with_lock_timeout(std::string sql, duration patience,
                                                         time_point deadline) {
  co_await connect(deadline);
  const auto ms = std::max<std::int64_t>(1, patience / std::chrono::milliseconds{1});
  std::vector<std::string> statements;
  statements.push_back(set_statement(link_, "lock_timeout", std::to_string(ms)));
  statements.push_back(std::move(sql));
  co_return co_await link_.batch(statements, {}, deadline);
}

}  // namespace lockmark::postgres
