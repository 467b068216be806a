#include "runner/servers/admins.hpp"

#include <string_view>
#include <vector>

#include "drivers/etcd/admin.hpp"
#include "drivers/mysql/admin.hpp"
#include "drivers/postgres/admin.hpp"
#include "drivers/redis/admin.hpp"
#include "drivers/zookeeper/admin.hpp"
#include "runner/jobs/run_names.hpp"

namespace lockmark::cli {
namespace {

struct admin_row {
  std::string_view backend;  // the first word of its topologies' names
  admin_factory make;
  std::vector<run::server_program> programs;
};

std::vector<admin_row> admin_rows() {
  return {
      {"mysql", mysql::make_admin, {{"mysqld"}, {"mariadbd"}, {"proxysql"}}},
      {"zookeeper", zookeeper::make_admin, {{"java", "org.apache.zookeeper.server"}}},
      {"redis", redis::make_admin, {{"redis-server"}, {"redis-sentinel"}, {"valkey-server"}}},
      {"postgres", postgres::make_admin, {{"postgres"}, {"postmaster"}, {"pgbouncer"}}},
      {"etcd", etcd::make_admin, {{"etcd"}}},
  };
}

}  // namespace

admin_maker admin_for(const resolved_target& where, const config::job& job,
                      const std::string& run_id) {
  if (where.own) return nullptr;
  driver_setup setup{where.url, {run_id, {}, job.prefix}, {}};
  std::string form = where.form;
  const auto server = job.options.find("server");
  if (form == "exec" && server != job.options.end() && !server->second.empty()) {
    setup.target = server->second;
    form = expected_form(setup.target);
  }
  for (const admin_row& row : admin_rows()) {
    if (!form.starts_with(row.backend)) continue;
    return [make = row.make, setup](loop& l) { return make(l, setup); };
  }
  return nullptr;
}

std::vector<run::server_program> server_programs_for(std::string_view scheme) {
  std::vector<run::server_program> all;
  for (const admin_row& row : admin_rows()) {
    if (scheme != "exec" && scheme != "tcp" && !scheme.starts_with(row.backend)) continue;
    all.insert(all.end(), row.programs.begin(), row.programs.end());
  }
  return all;
}

housekeeping::stand_in_maker stand_in_for(const catalogue& known, const resolved_target& where,
                                          const config::job& job) {
  if (where.own || backend_of(job.lock) != "exec") return nullptr;
  // None of these locks creates a table.
  for (const char* name : {"redis/lua", "redis/redlock", "redis/sharded", "zookeeper/sequential",
                           "mysql/get_lock", "postgres/advisory"}) {
    const lock_kind& lock = known.lock(name);
    if (!runs_on(lock, where.form)) continue;
    return [&lock, url = where.url, prefix = job.prefix] {
      return lock.make({url, {new_run_id(), {"k0"}, prefix}, lock_options(lock, {})});
    };
  }
  return nullptr;
}

}  // namespace lockmark::cli
