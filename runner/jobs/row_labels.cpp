#include "runner/jobs/row_labels.hpp"

#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {

report::row with_backend_labels(report::row r) {
  const std::string_view backend = backend_of(r.lock);
  if (backend == "exec" || backend == "memory" || backend == "faulty") {
    r.connections.clear();
    return r;
  }
  if (r.connections == "auto") {
    r.connections = backend == "zookeeper" || backend == "etcd" ? "shared" : "per_client";
  }
  for (const char* library : {"Redisson", "Redlock", "Curator", "etcd's Go client", "ShedLock"}) {
    if (r.implementation.starts_with(library)) r.reimplements = library;
  }
  return r;
}

}  // namespace lockmark::cli
