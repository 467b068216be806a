// Housekeeping on PostgreSQL. It covers the tables that the user owns and that are visible in its
// search_path.
//
// On a direct connection, a run's marker is a session-level advisory lock. Behind a pooler that
// lock would leak, and an open transaction would occupy one of the pool's connections. There, and
// if advisory locks are denied, the marker is a sequence that stores the time of the last
// heartbeat. It is owned by the run's table, so it is dropped with the table.
#include "drivers/sql/admin.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "drivers/postgres/backend.hpp"
#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/tables.hpp"
#include "drivers/postgres/inspection/cleanup.hpp"
#include "drivers/postgres/inspection/sampler.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/run_id.hpp"

namespace lockmark::postgres {
namespace {

constexpr std::string_view server_time_ms = "(extract(epoch FROM now()) * 1000)::bigint";

class postgres_admin final : public sql::basic_admin<connection, route> {
 public:
  postgres_admin(loop& l, const driver_setup& setup)
      : basic_admin(l, setup.run_names, read_servers(setup.target)),
        hello_{.application_name = fmt::format("{}{}", application_name_prefix, run_.run)},
        control_(l, way_, &hello_),
        sampler_(l, way_.hosts(), setup.run_names),
        cluster_(l, sampler_.addresses(), sampler_, sampler::rules) {}

  task<void> heartbeat(time_point deadline) override;
  task<cluster_status> inspect_cluster(inspection depth, time_point deadline) override {
    const auto own = [this, deadline] { return sample_connection(control_.link(), deadline); };
    return cluster_.inspect_with_connection(own, depth, deadline);
  }
  task<std::vector<stored_run>> list_runs(time_point deadline) override;
  task<void> remove_run(std::string id, time_point deadline) override;
  task<void> close(time_point deadline) override;

 private:
  struct relations {
    std::vector<std::string> tables;  // SQL identifiers
    bool has_heartbeat = false;
  };
  using relations_by_run = std::map<std::string, relations>;

  task<bool> has_tables(time_point deadline) override {
    relations_by_run found = co_await find_relations(run_.run, deadline);
    co_return !found[run_.run].tables.empty();
  }
  // The runs whose ids start with `id`.
  task<relations_by_run> find_relations(std::string id, time_point deadline);
  task<void> store_heartbeat(time_point deadline);
  task<bool> is_marker_held(std::string id, time_point deadline);
  task<stored_run> inspect_run(std::string id, const relations& found, time_point deadline);

  std::int64_t marker_id(std::string_view id) const {
    return advisory_id(id, " marker", run_.prefix);
  }
  std::string heartbeat_sequence(std::string_view id) const {
    return identifier(sql::relation_name(run_.prefix, id, heartbeat_suffix));
  }

  greeting hello_;
  control_connection control_;
  sampler sampler_;
  cluster_watch cluster_;
  bool holds_lock_ = false;
  bool lock_denied_ = false;
  bool has_sequence_ = false;
};

task<void> postgres_admin::heartbeat(time_point deadline) {
  connection& c = control_.link();
  if (holds_lock_ && !c.broken()) co_return;
  holds_lock_ = false;
  co_await control_.connect(deadline);
  if (!c.is_pooled() && !lock_denied_) {
    const answer a = co_await c.query(
        on_primary(fmt::format("SELECT pg_advisory_lock_shared({})", marker_id(run_.run))),
        deadline);
    if (a.unknown) throw no_server(sentence(c.where(), "mark the run as in progress", a));
    holds_lock_ = a.done();
    lock_denied_ = !a.done();
  }
  if (!holds_lock_) co_await store_heartbeat(deadline);
}

task<void> postgres_admin::store_heartbeat(time_point deadline) {
  const std::string sequence = heartbeat_sequence(run_.run);
  std::vector<std::string> statements;
  if (!has_sequence_) {
    const relations_by_run found = co_await find_relations(run_.run, deadline);
    const auto own = found.find(run_.run);
    if (own == found.end() || own->second.tables.empty()) co_return;  // nothing to protect
    statements.push_back(fmt::format("CREATE SEQUENCE IF NOT EXISTS {} OWNED BY {}.name", sequence,
                                     own->second.tables.front()));
  }
  statements.push_back(
      on_primary(fmt::format("SELECT setval({}, {})", string_constant(sequence), server_time_ms)));
  const answer a = co_await control_.link().batch(statements, {}, deadline);
  has_sequence_ = a.done();
  if (a.done() || a.sqlstate == state::undefined_table) co_return;  // dropped with its table
  throw no_server(sentence(way_.at(), "mark the run as in progress", a));
}

task<postgres_admin::relations_by_run> postgres_admin::find_relations(std::string id,
                                                                      time_point deadline) {
  const time_point connected_by = std::min(deadline, loop_.now() + sql::admin_connect_timeout);
  co_await control_.connect(connected_by);
  // The comparison of names can use the catalog's index, and needs no escaping, unlike LIKE.
  const std::string start = sql::run_stem(run_.prefix, id);
  std::string sql = fmt::format(
      "SELECT relname, relkind FROM pg_class WHERE relname BETWEEN {} AND {} "
      "AND relkind IN ('r', 'S') AND pg_table_is_visible(oid) AND pg_has_role(relowner, 'USAGE') "
      "ORDER BY 1",
      string_constant(start), string_constant(start + '~'));
  const answer a = co_await must(control_.link(), "list tables", on_primary(sql), deadline);
  relations_by_run found;
  for (std::size_t i = 0; i < a.rows(); ++i) {
    const row r = a.at(i, 2);
    const auto parts = parse_relation_name(r.text(0), run_.prefix);
    if (!parts) continue;
    const bool is_heartbeat = parts->suffix == heartbeat_suffix;
    if (is_heartbeat && r.text(1) == "S") found[parts->run].has_heartbeat = true;
    if (!is_heartbeat && r.text(1) == "r") {
      found[parts->run].tables.push_back(identifier(r.text(0)));
    }
  }
  co_return found;
}

task<bool> postgres_admin::is_marker_held(std::string id, time_point deadline) {
  std::string held = co_await control_.try_value(
      fmt::format("SELECT count(*) > 0 FROM pg_locks WHERE locktype = 'advisory' "
                  "AND ((classid::bigint << 32) | objid::bigint) = {}",
                  marker_id(id)),
      deadline);
  if (held.empty()) {
    held = co_await control_.try_value(
        fmt::format("SELECT NOT pg_try_advisory_xact_lock({})", marker_id(id)), deadline);
  }
  co_return held == "t";
}

task<stored_run> postgres_admin::inspect_run(std::string id, const relations& found,
                                             time_point deadline) {
  stored_run run;
  run.id = id;
  run.contents =
      fmt::format("table{} {}", found.tables.size() > 1 ? "s" : "", joined(found.tables));
  if (found.tables.empty()) run.contents = "no tables";
  const bool held = co_await is_marker_held(id, deadline);
  if (held) {
    run.marker = run_marker::held;
    co_return run;
  }
  if (found.has_heartbeat) {
    const answer beat = co_await control_.try_query(
        fmt::format("SELECT last_value, {} - last_value < {} FROM {}", server_time_ms,
                    marker_lifetime / std::chrono::milliseconds{1}, heartbeat_sequence(id)),
        deadline);
    if (beat.done()) {
      run.activity = beat.at(0, 2).text(0);
      if (beat.at(0, 2).truth(1)) run.marker = run_marker::unexpired;
      co_return run;
    }
  }
  for (const std::string& name : found.tables) {
    // Writing or locking a row changes its xmin or xmax. Deleted rows show only in the statistics.
    const std::string rows = co_await control_.try_value(
        "SELECT sum(xmin::text::bigint + xmax::text::bigint) FROM " + name, deadline);
    const std::string deleted = co_await control_.try_value(
        fmt::format("SELECT pg_stat_get_tuples_deleted({}::regclass)", string_constant(name)),
        deadline);
    run.activity += fmt::format(" {}/{}", rows, deleted);
  }
  co_return run;
}

task<std::vector<stored_run>> postgres_admin::list_runs(time_point deadline) {
  relations_by_run found = co_await find_relations("", deadline);
  // A run of an advisory lock has sessions but no table.
  const answer sessions = co_await control_.try_query(
      fmt::format("SELECT DISTINCT substr(application_name, {}) FROM pg_stat_activity "
                  "WHERE datname = current_database() AND application_name LIKE '{}%'",
                  application_name_prefix.size() + 1, application_name_prefix),
      deadline);
  for (std::size_t i = 0; sessions.done() && i < sessions.rows(); ++i) {
    const std::string id{sessions.at(i, 1).text(0)};
    if (is_run_id(id)) found.try_emplace(id);
  }
  std::vector<stored_run> runs;
  for (const auto& [id, owned] : found) {
    stored_run run = co_await inspect_run(id, owned, deadline);
    if (!owned.tables.empty() || run.marker == run_marker::held) runs.push_back(std::move(run));
  }
  co_return runs;
}

task<void> postgres_admin::remove_run(std::string id, time_point deadline) {
  relations_by_run found = co_await find_relations(id, deadline);
  for (const std::string& name : found[id].tables) {
    co_await drop_table(loop_, control_, name, id, deadline);
  }
}

// Disconnecting frees the lock too, but only after this call has returned.
task<void> postgres_admin::close(time_point deadline) {
  connection& c = control_.link();
  try {
    if (holds_lock_ && !c.broken())
      co_await c.query(on_primary("SELECT pg_advisory_unlock_all()"), deadline);
    if (has_sequence_ && !c.broken()) {
      co_await c.query("DROP SEQUENCE IF EXISTS " + heartbeat_sequence(run_.run), deadline);
    }
    c.quit();
  } catch (const no_server&) {
    c.drop();
  }
  co_await cluster_.close();
}

}  // namespace

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup) {
  return std::make_unique<postgres_admin>(l, setup);
}

}  // namespace lockmark::postgres
