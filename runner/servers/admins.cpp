#include "runner/servers/admins.hpp"

#include <string_view>
#include <vector>

#include "drivers/backends.hpp"
#include "harness/base/strings.hpp"
#include "runner/jobs/run_names.hpp"

namespace lockmark::cli {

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
  const auto make = backends::of<&backend::make_admin>(form);
  if (make == nullptr) return nullptr;
  return [make, setup](loop& l) { return make(l, setup); };
}

std::vector<run::server_program> server_programs_for(std::string_view scheme) {
  std::vector<run::server_program> all;
  for (const backend& b : backends::all) {
    if (scheme != "exec" && scheme != "tcp" && !scheme.starts_with(b.name)) continue;
    for (const std::string_view name : lockmark::split(b.programs, ' ')) {
      all.push_back({std::string(name), std::string(b.program_argument)});
    }
  }
  return all;
}

housekeeping::stand_in_maker stand_in_for(const catalogue& known, const resolved_target& where,
                                          const config::job& job) {
  if (where.own || backend_of(job.lock) != "exec") return nullptr;
  for (const auto name : lockmark::split(backends::of<&backend::stand_in_locks>(where.form), ' ')) {
    const lock_kind& lock = known.lock(name);
    if (!runs_on(lock, where.form)) continue;
    return [&lock, url = where.url, prefix = job.prefix] {
      return lock.make({url, {new_run_id(), {"k0"}, prefix}, lock_options(lock, {})});
    };
  }
  return nullptr;
}

}  // namespace lockmark::cli
