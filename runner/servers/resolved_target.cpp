#include "runner/servers/resolved_target.hpp"

#include <fmt/core.h>

#include <cstdlib>

#include "deploy/local/registry.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/server_settings.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/connection_string.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/process/password_command.hpp"
#include "harness/base/quota_baseline.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::cli {
namespace {

// The locks' name for such servers. Neither TLS nor the size of an ensemble changes it.
std::string form_of(const config::target& t) {
  const config::scheme& known = *config::find_scheme(t.scheme);
  const bool several = t.hosts.size() > 1 && !known.topology_of_several.empty();
  return std::string(several ? known.topology_of_several : known.topology);
}

// A table shows the size of an ensemble, though all sizes are one form to a lock.
std::string topology_of(const config::target& t) {
  const config::scheme& known = *config::find_scheme(t.scheme);
  if (known.counts_hosts && t.hosts.size() > 1) {
    return fmt::format("{}-{}", known.topology, t.hosts.size());
  }
  return form_of(t);
}

constexpr const char* local_name_variable = "LOCKMARK_GATE_SERVERS";
constexpr const char* setting_warnings_variable = "LOCKMARK_GATE_WARNINGS";

connection_string::translation parse(const std::string& text) {
  const auto parsed = connection_string::translate(text);
  if (!parsed) throw usage_error("--on: the target {}", parsed.error().sentence);
  return *parsed;
}

resolved_target at(const std::string& url, const std::string& topology) {
  const config::target where = parse(url).target;
  for (const std::string& file : {where.tls.ca, where.tls.cert, where.tls.key}) {
    check_input_size(file, max_certificate_bytes);
  }
  resolved_target p;
  p.url = url;
  p.redacted = where.redacted();
  p.form = form_of(where);
  p.kind = p.topology = topology.empty() ? topology_of(where) : topology;
  return p;
}

// PGSSLMODE and the like are meant for the user's own servers.
resolved_target at_local(const local::cluster_info& cluster, const std::string& topology) {
  const std::string& url = cluster.target;
  resolved_target p = at(url, topology);
  p.setting_warnings = warn_of_settings(cluster);
  p.local_name = topology;
  p.local_servers = cluster.servers;
  p.stores_in_memory = cluster.in_memory;
  if (p.form.starts_with("postgres") && !local::postgres_variables().empty()) {
    p.url += url.find('?') == url.npos ? "?environment=ignore" : "&environment=ignore";
  }
  return p;
}

// libpq would find PGPASSWORD by itself, but agents and other libraries would not.
std::string with_libpq_password(const std::string& url) {
  const config::target where = parse(url).target;
  const char* const password = std::getenv("PGPASSWORD");
  const bool applies = where.scheme.starts_with("postgres") && where.password.empty() &&
                       !where.query.contains("environment") && password != nullptr &&
                       *password != '\0' && std::getenv("PGSERVICE") == nullptr;
  return applies ? url + (where.query.empty() ? "?" : "&") + "password-env=PGPASSWORD" : url;
}

// A gate starts local servers itself, and gives its runs only their URL.
resolved_target at_url(const std::string& url) {
  const char* const inherited = std::getenv(local_name_variable);
  const std::string local_name = inherited == nullptr ? "" : inherited;
  resolved_target p = at(url, local_name);
  p.url = with_libpq_password(url);
  p.local_name = local_name;
  if (const char* const warnings = std::getenv(setting_warnings_variable)) {
    p.setting_warnings = local::warnings_from_json(warnings);
  }
  return p;
}

std::string local_name_in(const connection_string::translation& given) {
  return given.url.substr(given.url.find(':') + 1);
}

}  // namespace

void check_local_name(const std::string& target) {
  const config::target wanted = parse(target).target;
  if (wanted.scheme == "local") local::find_topology(local::kind_of(wanted.path));
}

std::string local_name_of(const std::string& topology) {
  if (local::without_settings(topology) == topology) return topology;
  const auto given = connection_string::translate("local:" + topology);
  if (!given) throw usage_error("the topology {}", given.error().sentence);
  return local_name_in(*given);
}

local::setting_warnings warn_of_settings(const local::cluster_info& cluster) {
  local::setting_warnings all = local::review_settings(cluster);
  for (const local::setting_warning& warning : all) {
    fmt::print(stderr, "lockmark: local:{}: {}\n", local::without_settings(cluster.topology),
               warning.text);
  }
  return all;
}

std::vector<std::string> settings_environment(const resolved_target& where) {
  if (local::settings_in(where.local_name).empty()) return {quota_baseline_variable()};
  return {quota_baseline_variable(), fmt::format("{}={}", local_name_variable, where.local_name),
          fmt::format("{}={}", setting_warnings_variable, local::to_json(where.setting_warnings))};
}

resolved_target resolve_target(const std::string& target, const inject::fault_needs& needs,
                               local::options with) {
  const connection_string::translation given = parse(target);
  for (const std::string& note : given.notes) fmt::print(stderr, "note: {}\n", note);
  const config::target& wanted = given.target;
  if (has_password_command() && !wanted.hosts.empty() && wanted.user.empty() &&
      wanted.password.empty()) {
    fmt::print(stderr,
               "note: not using the password command for {}, because that URL has no user; write "
               "USER@HOST, or default@HOST for Redis\n",
               wanted.redacted());
  }
  if (wanted.scheme != "local") return at_url(given.url);
  const std::string name = local_name_in(given);
  const bool parts = needs.links || (needs.partition && local::can_partition(wanted.path));
  for (const local::cluster_info& up : local::registry().status()) {
    const bool fits = up.topology == name && !needs.own_servers && !parts;
    if (fits) return at_local(up, name);
  }
  with.keeps_data = needs.kept_data;
  if (needs.clock_shim) with.clock_shim = inject::clock_shim_path();
  std::unique_ptr<inject::server_links> between;
  if (parts) {
    between = std::make_unique<inject::server_links>();
    inject::put_between(*between, with);
  }
  local::cluster own = local::cluster::start(name, with);
  resolved_target p = at_local(own.info(), name);
  for (const local::server_info& server : own.servers()) {
    quota_baseline(fmt::format("127.0.0.1:{}", server.port), temporary_server);
  }
  p.between = std::move(between);
  p.own = std::move(own);
  return p;
}

std::string expected_form(const std::string& target) {
  const connection_string::translation given = parse(target);
  const config::target& wanted = given.target;
  if (wanted.scheme != "local") return form_of(wanted);
  local::check_settings(local_name_in(given));
  constexpr std::string_view tls = "-tls";
  const std::string kind = local::kind_of(wanted.path);
  const bool secured = kind.ends_with(tls);
  const std::string name = kind.substr(0, kind.size() - (secured ? tls.size() : 0));
  for (const config::scheme& known : config::schemes()) {
    const bool is_size = name.starts_with(fmt::format("{}-", known.topology));
    if (known.counts_hosts && is_size) return std::string(known.topology_of_several);
  }
  return name;
}

}  // namespace lockmark::cli
