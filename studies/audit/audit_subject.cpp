#include "studies/audit/audit_subject.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "deploy/local/leader_crash.hpp"
#include "deploy/local/state_counts.hpp"
#include "drivers/backends.hpp"
#include "drivers/exec/wire.hpp"
#include "drivers/framing/framing.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/option_secrets.hpp"
#include "runner/execution/execute.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/transport.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

// The same shipped client with another options.kind.
lock_kind with_other_kind(lock_kind lock, const std::string& kind) {
  lock.make = [make = lock.make, kind](driver_setup setup) {
    setup.options["kind"] = kind;
    return make(setup);
  };
  return lock;
}

void add_other_half(const catalogue& known, audit::subject& s) {
  const std::string kind = found_in(s.options, "kind");
  if (s.is_external && !s.kind.takes_any_option) {
    if (kind == "read") s.writer = with_other_kind(s.kind, "write");
    if (kind == "write") s.reader = with_other_kind(s.kind, "read");
    return;
  }
  if (!s.kind.readers.empty()) s.reader = known.lock(s.kind.readers);
  const auto writer = std::ranges::find(known.locks(), s.kind.name, &lock_kind::readers);
  if (writer != known.locks().end()) s.writer = *writer;
}

// Facts about built-in locks that their features do not show.
void add_driver_facts(audit::subject& s) {
  const std::string wait = found_in(s.options, "wait");
  if (wait == "nowait" || wait == "skip_locked") {
    for (lock_kind* lock : {&s.kind, &s.writer, &s.reader}) {
      lock->has = lock->has.without(feature::server_wait | feature::fair);
    }
  }
  s.first_request_takes = !s.has(feature::optimistic) && found_in(s.options, "script") != "loaded";
  s.quorum = s.kind.name.ends_with("/redlock") || s.kind.name.ends_with("/redisson_red");
}

void add_servers(resolved_target& where, const config::target& server, audit::subject& s) {
  s.in_process =
      server.hosts.empty() || std::ranges::any_of(server.hosts, &host_port::is_unix_socket);
  s.framing = framing::for_scheme(server.scheme);
  s.secrets = exec::secrets_in(s.target, server);
  for (const auto& [name, value] : s.options) {
    s.secrets.append_range(config::secrets_in_option(name, value));
  }
  if (!where.own) return;
  const auto& servers = where.own->servers();
  if (servers.size() == 1) {
    s.restart_server = [&where, name = servers.front().name] { where.own->restart(name); };
  }
  const local::cluster_info& cluster = where.own->info();
  if (local::survives_leader_crash(cluster.topology)) {
    s.fail_over = [&own = *where.own] { local::crash_leader(own); };
  }
  // The copy stays valid while another thread restarts a server.
  s.count_state = [cluster] { return local::count_state(cluster); };
  if (server.scheme.find("+sentinel") == std::string::npos &&
      server.scheme.find("+cluster") == std::string::npos) {
    return;
  }
  for (const local::server_info& one : servers) {
    s.hidden_servers.push_back(fmt::format("127.0.0.1:{}", one.port));
  }
}

}  // namespace

audit::subject audit_subject(const catalogue& known, resolved_target& where, config::job& job) {
  if (where.form == "exec") {
    throw usage_error(
        "--on: the audit puts a proxy in front of the server, so the target must be the server; "
        "use --on URL --lock exec/lock --set 'options.command=python3 my_lock.py'");
  }
  audit::subject s{.kind = lock_for(known, where, job), .target = where.url};
  s.options = lock_options(s.kind, job);
  s.prefix = job.prefix;
  s.connections = job.connections;
  if (const auto reason = s.kind.connections.reason_against(job.connections); !reason.empty()) {
    throw usage_error("connections: {} does not support this mode, because {}", s.kind.name,
                      reason);
  }
  s.is_external = backend_of(s.kind.name) == "exec";
  if (s.is_external) settle_transport(s.target, s.options);
  s.renews_itself = found_in(s.options, "watchdog") == "true";
  s.tolerance = 3s;
  // A ZooKeeper server with the default tick of 2 s ends a session up to 2 s late.
  s.session_grace = where.own ? 1500ms : 3s;
  const config::target server = config::parse_target(where.url).value();
  s.assumed = backends::of<&backend::client_features>(server.scheme);
  s.is_opaque = where.form == any_server_form;
  s.keeps_data = backends::of<&backend::keeps_data>(server.scheme);
  s.quorum = server.scheme.ends_with("+independent") && server.hosts.size() > 2;
  add_other_half(known, s);
  if (!s.is_external) add_driver_facts(s);
  add_servers(where, server, s);
  return s;
}

}  // namespace lockmark::cli
