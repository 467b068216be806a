#include "drivers/mysql/connection/settings.hpp"

#include <fmt/core.h>

#include <span>

#include "drivers/mysql/connection/errors.hpp"

namespace lockmark::mysql {
namespace {

struct assignment {
  std::string_view variable;
  std::string_view value;
  // The start of an executable comment, for a variable that only some servers have. MySQL ignores
  // "M!", and MariaDB ignores MySQL's version numbers from 5.7 on.
  std::string_view since{};
};

// The binary log stores some session variables with each statement, such as sql_mode, time_zone,
// unique_checks and the client's character set. None of those may be set here.
constexpr assignment common_assignments[] = {
    {"completion_type", "0"},
    {"sql_safe_updates", "0"},
    {"sql_select_limit", "18446744073709551615"},
    {"sql_big_selects", "1"},
    {"sql_notes", "1"},
    {"character_set_results", "utf8mb4"},
    {"tx_read_only", "0", "M!100000"},
    {"transaction_read_only", "0", "!50720"},
    {"innodb_snapshot_isolation", "0", "M!100618"},
};

// wait_timeout stays finite, so that the server still closes the connections of a lost host.
// Without the CAST, MySQL rejects the value's type.
constexpr assignment timeout_assignments[] = {
    {"wait_timeout", "CAST(GREATEST(@@session.wait_timeout,28800) AS UNSIGNED)"},
    {"lock_wait_timeout", "86400"},
    {"max_statement_time", "0", "M!100101"},
    {"max_execution_time", "0", "!50708"},
    {"idle_transaction_timeout", "0", "M!100300"},
    {"idle_readonly_transaction_timeout", "0", "M!100300"},
    {"idle_write_transaction_timeout", "0", "M!100300"},
};

std::vector<assignment> assignments_for(session_settings wanted) {
  std::vector<assignment> all(std::begin(common_assignments), std::end(common_assignments));
  if (!wanted.override_timeouts) return all;
  for (const assignment& timeout : timeout_assignments) all.push_back(timeout);
  all.push_back({"innodb_lock_wait_timeout", wanted.transactional ? "100000000" : "50"});
  return all;
}

std::string set_statement(session_settings wanted, std::span<const assignment> assignments) {
  std::string sql = fmt::format("SET SESSION autocommit={}", wanted.transactional ? 0 : 1);
  for (const assignment& a : assignments) {
    sql += a.since.empty() ? fmt::format(", {}={}", a.variable, a.value)
                           : fmt::format(" /*{} , {}={} */", a.since, a.variable, a.value);
  }
  return sql;
}

// Removes the assignment that an error message names. False if it names none.
bool remove_rejected(std::vector<assignment>& assignments, const std::string& message) {
  const auto is_named = [&](const assignment& a) {
    return message.find(fmt::format("'{}'", a.variable)) != std::string::npos;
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
    std::string sql = fmt::format("SET SESSION TRANSACTION {}", wanted.isolation);
    reply = co_await c.query(std::move(sql), deadline);
  }
  co_return reply;
}

}  // namespace lockmark::mysql
