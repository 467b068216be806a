// Housekeeping on MySQL and MariaDB.
//
// A run's marker is the user lock "<prefix>lockmark_<run>", which ends with its connection. Its
// data are the tables "<prefix>lockmark_<run>_<lock>". User locks are not replicated, so every
// server behind the target's addresses is consulted. All reads go where the writes go, because a
// replica behind a proxy has no markers and may lag.
#include "drivers/sql/admin.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "drivers/mysql/backend.hpp"
#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/quotas.hpp"
#include "drivers/mysql/inspection/sampler.hpp"
#include "drivers/mysql/inspection/survey.hpp"
#include "drivers/mysql/inspection/table_lifecycle.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::mysql {
namespace {

// Load balancers close connections that stay idle.
constexpr duration marker_keepalive = std::chrono::seconds{20};

using tables_by_run = std::map<std::string, std::set<std::string>>;

class mysql_admin final : public sql::basic_admin<connection, route> {
 public:
  mysql_admin(loop& l, const driver_setup& setup)
      : basic_admin(l, setup.run_names, read_servers(setup.target)),
        server_(l, way_),
        sampler_(l, way_.hosts(), run_.prefix),
        cluster_(l, sampler_.addresses(), sampler_, sampler::rules) {}

  task<void> heartbeat(time_point deadline) override;
  task<quota_status> check_quota(time_point deadline) override {
    return quotas_.check(server_, deadline);
  }
  task<cluster_status> inspect_cluster(inspection depth, time_point deadline) override {
    // A login every second would use up an hourly quota.
    if (depth == inspection::quick && sampler_.is_costly()) co_return cluster_status{};
    std::function<task<server_sample>()> own = [this, deadline] {
      return sample_connection(loop_, server_.link(), deadline);
    };
    co_return co_await cluster_.inspect_with_connection(std::move(own), depth, deadline);
  }
  task<std::vector<stored_run>> list_runs(time_point deadline) override;
  task<void> remove_run(std::string id, time_point deadline) override;
  task<void> close(time_point) override {
    server_.link().quit();
    survey_.reset();
    co_await cluster_.close();
  }

 private:
  std::string marker(std::string_view id) const { return literal(sql::run_stem(run_.prefix, id)); }
  task<bool> has_tables(time_point deadline) override;
  task<void> find_servers(time_point deadline);
  task<tables_by_run> list_tables(connection& c, time_point deadline);
  task<bool> is_marked(std::string id, time_point deadline);
  task<bool> has_locked_rows(connection& c, std::string name, time_point deadline);

  inspector server_;             // its connection holds the marker
  std::uint64_t marked_at_ = 0;  // connection::logins() when the marker was taken
  time_point refresh_at_{};
  quota_watch quotas_;
  std::unique_ptr<survey> survey_;
  sampler sampler_;
  cluster_watch cluster_;
};

// The first value of a query that the server may deny; empty if it does.
task<std::string> optional_value(connection& c, std::string sql, time_point deadline) {
  const answer reply = co_await query_in_transaction(c, std::move(sql), deadline);
  if (reply.unknown) throw no_server(sentence(c.where(), "look for runs in progress", reply));
  co_return std::string{reply.scalar()};
}

// A value that changes when the table is written to. The checksum alone would miss rows that are
// inserted and deleted again.
task<std::string> table_activity(connection& c, std::string name, time_point deadline) {
  std::string activity = co_await optional_value(
      c,
      "SELECT UPDATE_TIME FROM information_schema.TABLES WHERE TABLE_SCHEMA=DATABASE() AND "
      "TABLE_NAME=" +
          literal(name),
      deadline);
  const answer sum =
      co_await query_in_transaction(c, "CHECKSUM TABLE " + identifier(name), deadline);
  if (sum.unknown) throw no_server(sentence(c.where(), "read table " + name, sum));
  if (!sum.empty()) activity += sum.at(0, 2).cell(1).value_or("");
  co_return activity;
}

task<void> mysql_admin::heartbeat(time_point deadline) {
  co_await server_.connect(deadline);
  connection& c = server_.link();
  if (c.logins() == marked_at_ && loop_.now() < refresh_at_) co_return;
  const answer taken = co_await select_on_writer(
      c, fmt::format("SELECT GET_LOCK({}, 0)", marker(run_.run)), deadline);
  if (!taken.done()) throw no_server(sentence(c.where(), "mark the run as in progress", taken));
  // A broken connection may still hold the marker. The next heartbeat tries again.
  if (taken.scalar() != "1") co_return;
  marked_at_ = c.logins();
  refresh_at_ = loop_.now() + marker_keepalive;
}

task<bool> mysql_admin::has_tables(time_point deadline) {
  co_await server_.connect(deadline);
  const tables_by_run all = co_await list_tables(server_.link(), deadline);
  co_return all.contains(run_.run);
}

task<void> mysql_admin::find_servers(time_point deadline) {
  if (survey_ && std::ranges::none_of(survey_->servers(), &connection::broken)) co_return;
  survey_.reset();
  auto found = std::make_unique<survey>(loop_, run_.prefix);
  const auto shares = std::ssize(way_.hosts()) + 1;  // as explore_all() divides its time
  const time_point explored_by =
      std::min(deadline, loop_.now() + shares * sql::admin_connect_timeout);
  co_await found->explore_all(way_.hosts(), explored_by);
  for (connection& c : found->servers()) {
    // MySQL caches UPDATE_TIME for a day by default.
    const answer reply = co_await c.query(
        "SET SESSION autocommit=1 /*!80003 , information_schema_stats_expiry=0 */", deadline);
    if (reply.unknown) throw no_server(sentence(c.where(), "begin a session", reply));
  }
  survey_ = std::move(found);
}

task<tables_by_run> mysql_admin::list_tables(connection& c, time_point deadline) {
  const std::string folds = co_await optional_value(c, "SELECT @@lower_case_table_names", deadline);
  const std::string prefix = folds == "1" ? lower_case(run_.prefix) : run_.prefix;
  answer reply = co_await query_in_transaction(c, "SHOW FULL TABLES LIKE '%lockmark%'", deadline);
  if (!reply.done() && !reply.unknown) {
    reply = co_await query_in_transaction(
        c,
        "SELECT TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES WHERE "
        "TABLE_SCHEMA=DATABASE() AND TABLE_NAME LIKE '%lockmark%'",
        deadline);
  }
  if (!reply.done()) throw no_server(sentence(c.where(), "list tables", reply));
  tables_by_run all;
  for (std::size_t i = 0; i < reply.rows(); ++i) {
    const row r = reply.at(i, 2);
    const std::string id = run_of_table(prefix, r.text(0));
    if (!id.empty() && r.cell(1) == "BASE TABLE") all[id].emplace(r.text(0));
  }
  co_return all;
}

task<bool> mysql_admin::is_marked(std::string id, time_point deadline) {
  const std::string sql = fmt::format("SELECT IS_USED_LOCK({})", marker(id));
  for (connection& c : survey_->servers()) {
    const answer holder = co_await select_on_writer(c, sql, deadline);
    // An error is expected only from a server without user locks.
    if (holder.unknown || (!holder.done() && survey_->conclusive())) {
      throw no_server(sentence(c.where(), "look for runs in progress", holder));
    }
    if (!holder.scalar().empty()) co_return true;
  }
  co_return false;
}

// mysql/for_update writes nothing, so only its row locks show a run that has no marker.
task<bool> mysql_admin::has_locked_rows(connection& c, std::string name, time_point deadline) {
  constexpr duration sampling = std::chrono::milliseconds{100};
  // MariaDB has SKIP LOCKED only from 10.6 on.
  const std::string lock_all = "SELECT COUNT(*) FROM " + identifier(name) + " FOR UPDATE NOWAIT";
  const time_point until = std::min(loop_.now() + sampling, optional_deadline(loop_, deadline));
  do {
    const answer reply = co_await query_in_transaction(c, lock_all, deadline);
    if (reply.unknown) throw no_server(sentence(c.where(), "look for runs in progress", reply));
    if (!reply.done()) {
      co_return reply.error == error_number::lock_wait_timeout ||
          reply.error == error_number::locked_nowait;
    }
    co_await loop_.sleep_until(std::min(until, loop_.now() + sampling / 20));
  } while (loop_.now() < until);
  co_return false;
}

task<std::vector<stored_run>> mysql_admin::list_runs(time_point deadline) {
  co_await find_servers(deadline);
  std::map<std::string, stored_run> runs;
  tables_by_run everywhere;
  std::set<const connection*> writers;
  for (connection& c : survey_->servers()) {
    const bool writable = co_await is_writable(c, deadline);
    if (writable) writers.insert(&c);
  }
  std::set<std::string> on_writers;
  for (connection& c : survey_->servers()) {
    // A replica may still be applying the writes of a run that has ended.
    const bool may_lag = !writers.empty() && !writers.contains(&c);
    const tables_by_run here = co_await list_tables(c, deadline);
    for (const auto& [id, tables] : here) {
      stored_run& run = runs[id];
      if (!may_lag) on_writers.insert(id);
      bool live = co_await is_marked(id, deadline);
      for (const std::string& name : tables) {
        everywhere[id].insert(name);
        if (live || may_lag) continue;
        const std::string activity = co_await table_activity(c, name, deadline);
        run.activity += activity;
        if (name.ends_with("_for_update")) live = co_await has_locked_rows(c, name, deadline);
      }
      if (live) run.marker = run_marker::held;
    }
  }
  std::vector<stored_run> all;
  for (auto& [id, run] : runs) {
    const std::set<std::string>& tables = everywhere[id];
    run.id = id;
    run.contents = fmt::format("table{} {}", tables.size() > 1 ? "s" : "", fmt::join(tables, ", "));
    if (!on_writers.contains(id)) run.contents += " (only on a read-only server, which may lag)";
    all.push_back(std::move(run));
  }
  co_return all;
}

task<void> mysql_admin::remove_run(std::string id, time_point deadline) {
  co_await find_servers(deadline);
  std::set<std::string> dropped;
  std::set<std::string> on_replicas;
  for (connection& c : survey_->servers()) {
    const bool writable = co_await is_writable(c, deadline);
    tables_by_run here = co_await list_tables(c, deadline);
    for (const std::string& name : here[id]) {
      if (writable) co_await drop_table(loop_, c, name, deadline);
      (writable ? dropped : on_replicas).insert(name);
    }
  }
  for (const std::string& name : on_replicas) {
    if (dropped.contains(name)) continue;  // replication removes it
    throw no_server(fmt::format("{}: cannot drop table {}: its server is read-only (read_only)",
                                way_.at(0).shown(), name));
  }
}

}  // namespace

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup) {
  prepare_library();
  return std::make_unique<mysql_admin>(l, setup);
}

}  // namespace lockmark::mysql
