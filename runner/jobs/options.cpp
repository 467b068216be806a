#include "runner/jobs/options.hpp"

#include <algorithm>

#include "drivers/exec/exec.hpp"
#include "drivers/exec/sources/adapter_files.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/redaction.hpp"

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

std::vector<std::string> chosen_client::settings() const {
  std::vector<std::string> all{"lock=" + lock};
  all.append_range(options);
  return all;
}

chosen_client read_client(const std::string& given) {
  if (has_file(given)) return {given, "exec/lock", {"options.client=" + given}};
  const std::string name = given.substr(0, given.find('@'));
  const std::string version = given.substr(std::min(name.size() + 1, given.size()));
  const std::vector<std::string> shipped = exec::shipped_clients();
  if (std::ranges::count(shipped, name) == 0 || !exec::is_version(version)) {
    throw usage_error(
        "--client: {} is neither a file nor a shipped client ({}); lockmark init python writes an "
        "example adapter",
        config::redacted_argument(given), joined(shipped));
  }
  if (version.empty()) return {given, "exec/" + name, {}};
  return {given, "exec/" + name, {"options.version=" + version}};
}

std::vector<chosen_client> read_clients(const std::vector<std::string>& given) {
  std::vector<chosen_client> all;
  for (const std::string& name : given) {
    all.push_back(read_client(name));
    if (std::ranges::count(given, name) > 1) throw usage_error("--client: {} is given twice", name);
  }
  return all;
}

}  // namespace lockmark::cli
