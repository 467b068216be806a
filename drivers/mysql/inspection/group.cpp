#include "drivers/mysql/inspection/group.hpp"

#include <fmt/core.h>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/inspector.hpp"
#include "drivers/mysql/inspection/survey.hpp"
#include "drivers/mysql/inspection/table_lifecycle.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::mysql {
namespace {

// NULL, empty or an error for a server that is not configured for a multi-primary group.
constexpr const char* group_name_query =
    "SELECT IF(@@group_replication_single_primary_mode, '', @@group_replication_group_name)";

constexpr const char* galera_query =
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready','wsrep_cluster_state_uuid',"
    "'wsrep_incoming_addresses','wsrep_cluster_conf_id','wsrep_cluster_size','wsrep_gcomm_uuid')";

// Empty if a node has a placeholder instead of an address.
std::set<std::string> galera_members(std::string_view addresses) {
  std::set<std::string> members;
  for (const std::string_view one : split(addresses, ',')) {
    if (one.starts_with("AUTO") || one.starts_with("0.0.0.0")) return {};
    if (!one.empty()) members.emplace(one);  // an arbitrator has no address
  }
  return members;
}

// Without addresses, the members cannot be listed. The nodes of one cluster still report the same
// size and configuration number, except at the moment when a node joins or leaves.
group_view galera_view(const variables& status) {
  if (status.empty()) return {.missing_right = "allow SHOW GLOBAL STATUS"};
  if (found_in(status, "wsrep_ready") != "ON") return {.read_only = "wsrep_ready is not ON"};
  group_view group{.name = found_in(status, "wsrep_cluster_state_uuid"),
                   .members = galera_members(found_in(status, "wsrep_incoming_addresses"))};
  if (!group.members.empty()) return group;
  const std::uint64_t size = number_of(status, "wsrep_cluster_size");
  group.name += fmt::format(" {} {}", found_in(status, "wsrep_cluster_conf_id"), size);
  if (size == 1) group.members.insert(found_in(status, "wsrep_gcomm_uuid"));
  return group;
}

// The address is included because a copy of a data directory keeps the member's id.
task<std::set<std::string>> read_group_members(connection& c, time_point deadline) {
  const answer reply =
      co_await query_in_transaction(c,
                                    "SELECT CONCAT_WS(' ', MEMBER_ID, MEMBER_HOST, MEMBER_PORT) "
                                    "FROM performance_schema.replication_group_members",
                                    deadline);
  std::set<std::string> members;
  for (std::size_t i = 0; reply.done() && i < reply.rows(); ++i) {
    members.emplace(reply.at(i, 1).text(0));
  }
  co_return members;
}

task<bool> is_in_group(loop& l, const endpoint& where, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  const session_settings settings;
  const reached there = co_await start_session(c, where, settings, deadline);
  if (there.failed()) co_return false;
  const std::optional<group_view> group = co_await read_group(c, deadline);
  c.quit();
  co_return group.has_value();
}

// A member that has just left its group may miss the table, but it is read-only by then.
task<bool> is_writable_without_table(connection& c, const table& rows, time_point deadline) {
  const bool waits = co_await wait_for_group_writes(c, deadline);
  if (!waits) co_return false;
  const answer reply =
      co_await query_in_transaction(c, "SELECT 1 FROM " + rows.name() + " LIMIT 1", deadline);
  if (reply.error != error_number::no_such_table) co_return false;
  co_return co_await is_writable(c, deadline);
}

}  // namespace

task<std::optional<group_view>> read_group(connection& c, time_point deadline) {
  const answer galera = co_await select_on_writer(c, "SELECT @@global.wsrep_on", deadline);
  if (galera.scalar() == "1" || galera.scalar() == "ON") {
    const answer status = co_await c.query(galera_query, deadline);
    co_return galera_view(read_variables(status));
  }
  if (!c.connected()) co_return std::nullopt;
  const answer name = co_await select_on_writer(c, group_name_query, deadline);
  if (name.scalar().empty()) co_return std::nullopt;
  group_view group;
  group.name = name.scalar();
  group.members = co_await read_group_members(c, deadline);
  if (group.members.empty()) {
    group.missing_right = "grant SELECT on performance_schema.replication_group_members";
  }
  co_return group;
}

task<void> wait_for_table_in_group(loop& l, route& way, const table& rows, time_point deadline) {
  const bool has_group = co_await is_in_group(l, way.at(0), optional_deadline(l, deadline));
  if (!has_group) co_return;
  survey all{l, rows.prefix()};
  co_await all.explore_all(way.hosts(), optional_deadline(l, deadline));
  for (connection& c : all.servers()) {
    const bool is_outside = co_await is_writable_without_table(c, rows, deadline);
    if (!is_outside) continue;
    throw usage_error(
        "the target leads to several servers that do not share their locks: the run's table was "
        "not replicated to a writable server at {}. Use only members of one cluster",
        c.where().shown());
  }
}

}  // namespace lockmark::mysql
