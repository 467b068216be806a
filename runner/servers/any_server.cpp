#include "runner/servers/any_server.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "drivers/connection_string.hpp"
#include "studies/audit/stage/grant_check.hpp"
#include "harness/base/errors.hpp"
#include "runner/jobs/client_option.hpp"
#include "runner/execution/execute.hpp"

namespace lockmark::cli {

std::string target_for(const std::string& given, bool is_own_client) {
  const auto known = is_own_client ? std::nullopt : connection_string::translate_by_port(given);
  if (!known) return given;
  for (const std::string& note : known->notes) fmt::print(stderr, "note: {}\n", note);
  return known->url;
}

bool is_own_client(std::string_view lock) {
  return lock.ends_with("exec/lock");
}

bool has_only_own_clients(const command_options& given) {
  return !(given.locks.empty() && given.clients.empty()) &&
         std::ranges::all_of(given.locks, is_own_client) &&
         std::ranges::all_of(read_clients(given.clients), &chosen_client::is_file);
}

void refuse_any_server(std::string_view lock) {
  throw usage_error(
      "--on: lockmark does not know the protocol of a tcp:// target, so {}; add your own adapter "
      "with --client FILE, or name the type of server, as in redis://HOST:PORT",
      lock.empty() ? "it needs a client that does" : fmt::format("{} cannot run there", lock));
}

void check_proxy_is_used(const lock_kind& lock, const driver_setup& setup) {
  static std::set<std::pair<std::string, option_values>> passed;
  if (passed.contains({setup.target, setup.options})) return;
  const audit::subject client{.kind = lock,
                              .target = setup.target,
                              .options = setup.options,
                              .prefix = setup.run_names.prefix,
                              .is_external = true,
                              .new_run_id = new_run_id};
  if (audit::bypasses_proxy(client)) {
    throw usage_error(
        "the client does not use the addresses that lockmark gives it, so rtt and network faults "
        "would not reach it; connect only to setup.hosts, and turn off the library's discovery of "
        "other servers");
  }
  passed.emplace(setup.target, setup.options);
}

}  // namespace lockmark::cli
