#include "program/runner/admins.hpp"

#include <string_view>
#include <vector>

#include "drivers/etcd/admin.hpp"
#include "drivers/mysql/admin.hpp"
#include "drivers/postgres/admin.hpp"
#include "drivers/redis/admin.hpp"
#include "drivers/zookeeper/admin.hpp"

namespace lockmark::cli {
namespace {

struct admin_row {
  std::string_view backend;  // the first word of its topologies' names
  admin_factory make;
};

std::vector<admin_row> admin_rows() {
  return {
      {"mysql", mysql::make_admin}, {"zookeeper", zookeeper::make_admin},
      {"redis", redis::make_admin}, {"postgres", postgres::make_admin},
      {"etcd", etcd::make_admin},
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

}  // namespace lockmark::cli
