#include "drivers/mysql/inspection/latency_causes.hpp"

#include <array>

#include "drivers/sql/wait_sampler.hpp"

namespace lockmark::mysql {
namespace {

// A user needs no privilege to see their own threads. A COMMIT does not name the run's table.
constexpr const char* threads_query =
    "SELECT LOWER(STATE), COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE <> '' "
    "AND USER = SUBSTRING_INDEX(USER(), '@', 1) AND ID <> CONNECTION_ID() "
    "AND (INFO LIKE '%lockmark%' OR INFO LIKE 'COMMIT%') GROUP BY STATE";

// The state does not say which step of a commit is slow.
constexpr std::string_view commit_wait = "the commit (its log sync and any replication)";
constexpr std::string_view replica_wait = "waiting for a semi-synchronous replica";
constexpr std::string_view backup_wait = "a global read lock or backup lock";

constexpr auto thread_states = std::to_array<sql::wait_state>({
    {"commit", work_kind::log_sync, commit_wait},
    {"query end", work_kind::log_sync, commit_wait},
    {"waiting for handler commit", work_kind::log_sync, commit_wait},
    // With Galera, MariaDB shows these two instead of "commit", also during the log sync.
    {"waiting for certification", work_kind::log_sync, commit_wait},
    {"innobase_commit_low", work_kind::log_sync, commit_wait},
    {"waiting for semi-sync ack", work_kind::replication, replica_wait},
    {"waiting for backup lock", work_kind::other_clients, backup_wait},
    {"waiting for global read lock", work_kind::other_clients, backup_wait},
    {"waiting for commit lock", work_kind::other_clients, backup_wait},
    {"waiting for table", work_kind::other_clients, "a table lock or table flush"},
});

task<sql::wait_sample> count_threads(loop& l, inspector& server, std::uint64_t& queries) {
  const answer states = co_await server.query(threads_query, l.now() + sql::wait_sample_timeout);
  if (!states.done()) co_return std::nullopt;
  ++queries;
  const variables rows = read_variables(states);
  sql::wait_sample::value_type counts;
  for (const auto& state : rows) counts[state.first] = number_of(rows, state.first);
  co_return counts;
}

}  // namespace

void report_status(const variables& status, server_counters& to) {
  for (const std::string start : {"Rpl_semi_sync_master_", "Rpl_semi_sync_source_"}) {
    if (!status.contains(start + "tx_waits")) continue;
    report_work(to, {.kind = work_kind::replication,
                     .effect = work_effect::delays_writes,
                     .name = std::string(replica_wait),
                     .events = number_of(status, start + "tx_waits"),
                     .total_us = number_of(status, start + "tx_wait_time")});
  }
  if (status.contains("wsrep_flow_control_recv")) {
    report_work(to, {.kind = work_kind::replication,
                     .name = "flow control for a slow member",
                     .events = number_of(status, "wsrep_flow_control_recv"),
                     .total_us = number_of(status, "wsrep_flow_control_paused_ns") / 1000});
  }
  if (status.contains("Innodb_history_list_length")) {
    constexpr std::uint64_t usual_lag = 2000;  // of a purge that keeps up
    report_items(to, "unpurged transactions",
                 std::max(usual_lag, number_of(status, "Innodb_history_list_length")));
  }
}

task<server_counters> sample_threads(loop& l, inspector& server, driver::sample_pause pause,
                                     std::uint64_t& queries) {
  return sql::sample_states(
      l, thread_states, [&] { return count_threads(l, server, queries); }, std::move(pause));
}

}  // namespace lockmark::mysql
