#include "runner/jobs/row_labels.hpp"

#include "drivers/backends.hpp"
#include "harness/base/strings.hpp"
#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {

report::row with_backend_labels(report::row r) {
  const std::string_view name = backend_of(r.lock);
  if (name == "exec" || name == "memory" || name == "faulty") {
    r.connections.clear();
    return r;
  }
  if (r.connections == "auto") {
    r.connections = backends::of<&backend::shares_connection>(name) ? "shared" : "per_client";
  }
  for (const backend& b : backends::all) {
    for (const std::string_view library : lockmark::split(b.libraries, ',')) {
      if (r.implementation.starts_with(library)) r.reimplements = library;
    }
  }
  return r;
}

}  // namespace lockmark::cli
