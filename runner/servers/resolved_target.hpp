// The target of a run: the user's text resolved to reachable servers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/inject/local_injector.hpp"
#include "deploy/inject/server_links.hpp"
#include "deploy/local/cluster.hpp"
#include "deploy/local/effective_settings.hpp"
#include "harness/measure/server_cpu.hpp"

namespace lockmark::cli {

struct resolved_target {
  std::string url;       // for drivers only: may contain a password
  std::string redacted;  // for display and files
  std::string form;      // as in the locks' declarations: "redis-cluster", "memory"
  std::string topology;  // the same, or its name in a targets file
  std::string kind{};    // the topology before a command names it otherwise
  // Between those servers, and outlives them: null if no fault cuts links between them.
  std::unique_ptr<inject::server_links> between;
  std::optional<local::cluster> own;  // servers with the lifetime of this target
  // Of local servers, with their settings: "redis?appendonly=yes". Empty for other targets.
  std::string local_name;
  local::setting_warnings setting_warnings;
  std::vector<local::server_info> local_servers{};  // as they were started
  bool stores_in_memory = false;                    // local servers that found no disk
  run::idle_cores idle_cores{};                     // empty until a run has measured them
};

// Reads "redis://...", "memory:", ... ; starts the servers of "local:NAME", unless `lockmark up`
// runs them already and they can serve the job's faults. Throws usage_error and local::start_error.
// `with` applies to the servers that it starts, in addition to `needs`.
resolved_target resolve_target(const std::string& target, const inject::fault_needs& needs = {},
                               local::options with = {});

// The form that resolve_target will return, as far as the name tells; starts nothing.
// Throws local::start_error for a server setting that lockmark refuses.
std::string expected_form(const std::string& target);

// Throws local::start_error if a local: target names no topology. For a target that will not be
// started, so that a misspelled name is still an error.
void check_local_name(const std::string& target);

// The local_name of "local:TOPOLOGY", whose settings may be in any order. Throws usage_error.
std::string local_name_of(const std::string& topology);

// Prints and returns the warnings about the settings of running servers.
local::setting_warnings warn_of_settings(const local::cluster_info& cluster);

// The variables that tell another lockmark process the settings of the servers at `where.url`.
std::vector<std::string> settings_environment(const resolved_target& where);

}  // namespace lockmark::cli
