#include "studies/table/warm_up.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/backends.hpp"
#include "harness/base/glob.hpp"

namespace lockmark::cli {
namespace {

// A JVM's throughput can be level for seconds before its optimizing compiler has finished.
// The warm-up of a run lasts up to three times as long as its job says.
constexpr const char* server_warming_job =
    "load: {instances: 4, clients: 64}\nkeys: uniform(10000)\nhold: 0s\nwait: 10s\nwarmup: 10s\n"
    "floor: 0s\nprobe: false\nstop: {duration: 1ms, samples: 0}\n";

}  // namespace

bool chooses_warmup(const table_options& g) {
  return std::ranges::none_of(g.set, [](const std::string& s) { return s.starts_with("warmup="); });
}

bool has_jvm_client(const table_line& l) {
  if (l.client != nullptr && l.client->is_file())
    return matches_any("*.java *.jar", l.client->name);
  return matches_any("exec/redisson* exec/curator* exec/shedlock exec/spring", l.lock->name);
}

void warm_servers(const context& c, const table_line& first, resolved_target& where,
                  series_progress& progress) {
  if (!backends::of<&backend::starts_cold>(where.form)) return;
  run_request request;
  request.job = config::parse_job(server_warming_job, "warm-up");
  if (backend_of(first.lock->name) != "exec") request.job.lock = first.lock->name;
  request.host = c.host;
  request.on_progress = [&](const run::progress&) {
    progress.show("warming up " + where.topology);
  };
  if (const auto done = execute_unsaved(c.known, where, std::move(request))) {
    progress.log(fmt::format("warmed up {} for {:.0f} s", where.topology, done->warmup_s));
  }
}

}  // namespace lockmark::cli
