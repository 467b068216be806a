#include "runner/jobs/row_labels.hpp"

#include "drivers/backends.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"
#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {

std::string connections_in_effect(std::string_view lock, const std::string& mode) {
  if (mode != "auto") return mode;
  return backends::of<&backend::shares_connection>(backend_of(lock)) ? "shared" : "per_client";
}

report::row with_backend_labels(report::row r) {
  const std::string_view name = backend_of(r.lock);
  // Only a built-in lock is known to write in its transactions.
  const bool syncs_commits = durability::syncs_commits(r.durability);
  const bool inserts_rows = stored::value_named(r.implementation.options, "rows") == "on_demand";
  if (!r.durability.empty() && (r.writes() || !syncs_commits || !r.is_external())) {
    r.syncs_to_disk = (syncs_commits || durability::syncs_changes(r.durability)) &&
                      (inserts_rows || r.writes() ||
                       !matches_any(backends::of<&backend::unlogged_locks>(name), r.lock));
  }
  if (name == "exec" || name == "memory" || name == "faulty") {
    r.connections.clear();
    return r;
  }
  r.connections = connections_in_effect(r.lock, r.connections);
  if (!r.is_unmeasured())
    r.is_pipelined = r.connections == "shared" && !r.has_one_client_per_instance;
  r.reimplements = library_of(r.lock, r.implementation.summary);
  return r;
}

std::string library_of(std::string_view lock, std::string_view implementation) {
  if (backend_of(lock) == "exec") return "";
  for (const backend& b : backends::all) {
    for (const std::string_view library : lockmark::split(b.libraries, ',')) {
      if (!library.empty() && implementation.starts_with(library)) return std::string(library);
    }
  }
  return "";
}

}  // namespace lockmark::cli
