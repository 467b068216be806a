#include "drivers/mysql/connection/settings.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/overrides.hpp"

namespace lockmark::mysql {
namespace {

using assignment = session_override;

std::vector<assignment> assignments_for(session_settings wanted) {
  std::vector<assignment> all;
  for (const session_override& each : overrides) {
    if (!each.at_login.empty() && (wanted.override_timeouts || !each.is_timeout))
      all.push_back(each);
  }
  if (!wanted.override_timeouts) return all;
  all.push_back(*std::ranges::find(overrides, "innodb_lock_wait_timeout", &assignment::name));
  all.back().at_login = wanted.transactional
                            ? "100000000"
                            : "CAST(GREATEST(@@session.innodb_lock_wait_timeout,50) AS UNSIGNED)";
  return all;
}

std::string set_statement(session_settings wanted, std::span<const assignment> assignments) {
  std::string sql = fmt::format("SET SESSION autocommit={}", wanted.transactional ? 0 : 1);
  for (const assignment& a : assignments) {
    sql += a.since.empty() ? fmt::format(", {}={}", a.name, a.at_login)
                           : fmt::format(" /*{} , {}={} */", a.since, a.name, a.at_login);
  }
  return sql;
}

// Removes the assignment that an error message names. False if it names none.
bool remove_rejected(std::vector<assignment>& assignments, const std::string& message) {
  const auto is_named = [&](const assignment& a) {
    return message.find(fmt::format("'{}'", a.name)) != std::string::npos;
  };
  return std::erase_if(assignments, is_named) > 0;
}

task<answer> set_one_by_one(connection& c, session_settings wanted,
                            std::vector<assignment> assignments, time_point deadline) {
  std::string sql = set_statement(wanted, {});
  answer required = co_await c.query(sql, deadline);
  if (!required.done()) co_return required;
  for (const assignment& a : assignments) {
    sql = set_statement(wanted, {&a, 1});
    answer reply = co_await c.query(sql, deadline);
    if (reply.unknown) co_return reply;
  }
  co_return required;
}

}  // namespace

task<answer> configure(connection& c, session_settings wanted, time_point deadline) {
  std::vector<assignment> assignments = assignments_for(wanted);
  answer reply;
  do {
    std::string sql = set_statement(wanted, assignments);
    reply = co_await c.query(std::move(sql), deadline);
    if (reply.unknown) co_return reply;
  } while (!reply.done() && remove_rejected(assignments, reply.text));
  if (!reply.done()) reply = co_await set_one_by_one(c, wanted, std::move(assignments), deadline);
  // init_connect may have opened a transaction.
  if (reply.done() && c.in_transaction()) reply = co_await c.query("COMMIT", deadline);
  if (reply.done() && !wanted.isolation.empty()) {
    std::string sql = fmt::format("SET SESSION TRANSACTION ISOLATION LEVEL {}", wanted.isolation);
    reply = co_await c.query(std::move(sql), deadline);
  }
  co_return reply;
}

}  // namespace lockmark::mysql
