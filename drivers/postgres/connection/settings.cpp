#include "drivers/postgres/connection/settings.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <limits>

#include "drivers/postgres/connection/overrides.hpp"
#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/connection/tables.hpp"

namespace lockmark::postgres {
namespace {

setting_values required_settings(const connection& c, const greeting& hello) {
  setting_values all = hello.settings;
  for (const session_override& each : overrides) {
    const auto since = static_cast<int>(whole_number(each.since).value_or(0));
    if (each.at_login.empty() || c.server_version() < since) continue;
    if (!each.is_timeout || disables_timeout(c, each.name)) all.emplace(each.name, each.at_login);
  }
  return all;
}

// Other servers that speak this protocol do not have every setting.
bool is_unsupported(const answer& a) {
  return a.sqlstate == "42704" || a.sqlstate == "0A000";
}

task<answer> set_and_prepare(connection& c, const greeting& hello, time_point deadline) {
  const setting_values wanted = required_settings(c, hello);
  std::vector<std::string> statements;
  for (const auto& [name, value] : wanted) statements.push_back(set_statement(c, name, value));
  // Pgpool-II can look like a direct connection, and hand out a session that lockmark has set up
  // before. Such a session has this statement already. See greet_server() for its text.
  static const statement mark{"lockmark_session", "SELECT 1 FOR UPDATE"};
  std::vector<const statement*> prepared;
  prepared.reserve(hello.prepared.size() + 1);
  for (const statement& each : hello.prepared) prepared.push_back(&each);
  prepared.push_back(&mark);
  answer all = co_await c.batch(statements, prepared, deadline);
  if (!all.unknown && all.sqlstate == "42P05") {
    answer discarded = co_await c.query("DISCARD ALL", deadline);
    if (discarded.unknown) co_return discarded;
    if (discarded.done()) all = co_await c.batch(statements, prepared, deadline);
  }
  // After any other error, preparing the statements again would only find them prepared already.
  if (!is_unsupported(all)) co_return all;
  for (const auto& [name, value] : wanted) {
    answer one = co_await c.query(set_statement(c, name, value), deadline);
    if (one.unknown || (!one.done() && !is_unsupported(one))) co_return one;
  }
  co_return co_await c.batch({}, prepared, deadline);
}

// In raw mode, Pgpool-II begins a transaction when it sees a write being prepared, and never
// commits it, so acknowledged writes would be lost. Its process also exits if the server reports a
// changed application name in the middle of a pipeline, which is why the name has its own round
// trip.
task<answer> greet_server(connection& c, const greeting& hello, time_point deadline) {
  answer ready = co_await set_and_prepare(c, hello, deadline);
  if (ready.done() && c.is_in_transaction()) {
    c.drop();
    throw no_server(fmt::format(
        "{}: a proxy began a transaction that lockmark did not ask for, so writes would not be "
        "committed. In Pgpool-II, use a backend_clustering_mode other than raw",
        c.where().shown()));
  }
  if (!ready.done() || hello.application_name.empty()) co_return ready;
  answer named =
      co_await c.query(set_statement(c, "application_name", hello.application_name), deadline);
  if (is_unsupported(named)) co_return ready;
  co_return named;
}

task<answer> greet_pooler(connection& c, const greeting& hello, time_point deadline) {
  const setting_values wanted = required_settings(c, hello);
  std::string sql = "SELECT ";
  for (const auto& each : wanted) sql += fmt::format("current_setting('{}'), ", each.first);
  sql += "set_config('lock_timeout', '0', true)";
  answer reply = co_await c.query(on_primary(sql), deadline);
  if (reply.unknown) co_return reply;
  c.has_set_config = reply.done();
  setting_values current;
  if (reply.done()) {
    const row values = reply.at(0, wanted.size() + 1);
    for (const auto& each : wanted) current.emplace(each.first, values.text(current.size()));
  } else {
    reply = co_await c.query("SHOW ALL", deadline);
    if (reply.unknown) co_return reply;
    current = read_settings(reply);
  }
  for (const auto& [name, value] : wanted) {
    const auto found = current.find(name);
    if (found == current.end() ? !current.empty() : found->second == value) continue;
    if (name == default_isolation) {
      // This must precede any query. Unlike SET TRANSACTION, it logs no warning without BEGIN.
      c.preamble.insert(c.preamble.begin(),
                        "SET transaction_isolation = " + string_constant(value));
    } else {
      c.preamble.push_back(set_statement(c, name, value));
    }
  }
  co_return answer{};
}

}  // namespace

task<answer> greet(connection& c, const greeting& hello, time_point deadline) {
  return c.is_pooled() ? greet_pooler(c, hello, deadline) : greet_server(c, hello, deadline);
}

bool disables_timeout(const connection& c, std::string_view name) {
  if (name == "statement_timeout" || name == "lock_timeout") return true;
  if (name == "idle_session_timeout" && c.is_pooled()) return false;
  return !c.where().startup_setting(name);
}

// SET LOCAL also works, but without BEGIN it writes a warning to the server's log.
std::string set_statement(const connection& c, std::string_view name, std::string_view value) {
  if (c.is_pooled() && c.has_set_config) {
    return on_primary(
        fmt::format("SELECT set_config('{}', {}, true)", name, string_constant(value)));
  }
  return fmt::format("SET {}{} = {}", c.is_pooled() ? "LOCAL " : "", name, string_constant(value));
}

setting_values read_settings(const answer& shown) {
  setting_values all;
  if (!shown.done() || shown.columns() < 2) return all;
  for (std::size_t i = 0; i < shown.rows(); ++i) {
    const row r = shown.at(i, shown.columns());
    if (const auto value = r.cell(1)) all.emplace(r.text(0), *value);
  }
  return all;
}

std::optional<std::chrono::milliseconds> parse_timeout(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, std::uint64_t>, 6> units{
      {{"", 1}, {"ms", 1}, {"s", 1000}, {"min", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}}};
  constexpr std::uint64_t longest_ms = std::numeric_limits<std::int32_t>::max();
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto number = whole_number(text.substr(0, digits));
  for (const auto& [unit, ms] : units) {
    if (number && unit == text.substr(digits) && *number <= longest_ms / ms) {
      return std::chrono::milliseconds{*number * ms};
    }
  }
  return std::nullopt;
}

}  // namespace lockmark::postgres
