#include "drivers/mysql/inspection/session_facts.hpp"

#include <fmt/core.h>

#include <set>

#include "drivers/mysql/connection/overrides.hpp"
#include "drivers/mysql/inspection/inspector.hpp"
#include "drivers/sql/options.hpp"

namespace lockmark::mysql {
namespace {

constexpr std::string_view isolation = "transaction_isolation";

// Selects pairs of a name and a value. Unlike SHOW, this works with any character_set_results and
// sql_select_limit. FOR UPDATE makes a proxy send it to the server that gets the writes.
std::string variables_select() {
  std::string sql = "SELECT _binary'server_id', CAST(@@server_id AS BINARY)";
  const auto add = [&sql](std::string_view name, std::string_view variable,
                          std::string_view since) {
    const std::string pair =
        fmt::format(", _binary'{}', CAST(@@session.{} AS BINARY)", name, variable);
    sql += since.empty() ? pair : fmt::format(" /*{} {} */", since, pair);
  };
  add(isolation, "tx_isolation", "M!100000");
  add(isolation, isolation, "!50720");
  std::set<std::string_view> added{isolation};
  for (const session_override& each : overrides) {
    if (!each.locks.empty() && added.insert(each.name).second)
      add(each.name, each.name, each.since);
  }
  return sql + " LIMIT 1 FOR UPDATE";
}

task<variables> read_session(connection& c, time_point deadline) {
  variables all;
  const answer reply = co_await c.query(variables_select(), deadline);
  if (!reply.done() || reply.empty()) co_return all;
  const row pairs = reply.at(0);
  for (std::size_t n = 0; n + 1 < pairs.cells(); n += 2)
    all.emplace(pairs.cell(n).value_or(""), quotable(pairs.cell(n + 1).value_or("NULL")));
  co_return all;
}

}  // namespace

task<session_report> inspect_session(loop& l, const endpoint& where, session_settings wanted,
                                     std::string wait_timeouts, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  variables before;
  variables after;
  const connect_failure failure = co_await c.connect(where, deadline);
  if (failure.error == 0) before = co_await read_session(c, deadline);
  if (!before.empty()) {
    const answer configured = co_await configure(c, wanted, deadline);
    if (configured.done()) after = co_await read_session(c, deadline);
  }
  c.quit();
  session_report report{.facts = {}, .server_id = value_of(before, "server_id")};
  if (after.empty()) {
    report.facts.push_back(session_fact::unknown_overrides());
    co_return report;
  }
  for (auto& [name, value] : after) {
    if (is_one_of(name, wait_timeouts)) value = sql::set_from_wait;
    const std::string of_server = value_of(before, name);
    if (value != of_server && name != "server_id")
      report.facts.push_back(session_fact::overridden(name, value, of_server));
  }
  const std::string level = sql::isolation_as_in_jobs(value_of(after, isolation));
  report.facts.emplace_back(session_fact::isolation, level);
  if (wanted.transactional && (level == "serializable" || level == "read_uncommitted"))
    report.facts.emplace_back(session_fact::reads,
                              level == "serializable" ? "wait" : "uncommitted");
  co_return report;
}

}  // namespace lockmark::mysql
