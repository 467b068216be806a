#include "runner/jobs/options.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "runner/jobs/client_option.hpp"

namespace lockmark::cli {

std::string command_options::required_target() const {
  if (!target().empty()) return target();
  throw usage_error(
      "--on: a target is required, such as redis://host:port, local:redis, local:zookeeper, "
      "local:mysql or 'memory:'");
}

bool sets_built_in_lock(const std::string& setting) {
  return setting.starts_with("lock=") && setting.find("exec/") == std::string::npos;
}

std::vector<std::string> command_options::lock_settings() const {
  if (!clients.empty() && std::ranges::any_of(set, sets_built_in_lock))
    throw usage_error("--set lock: cannot be combined with --client, which also selects the lock");
  if (!clients.empty()) return read_client(clients.front()).settings();
  if (locks.empty() || locks.front().empty()) return {};
  return {setting_of("--lock", "lock", locks.front())};
}

}  // namespace lockmark::cli
