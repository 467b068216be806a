#include "program/runner/client_option.hpp"

#include <algorithm>
#include <filesystem>

#include "drivers/exec/adapter_files.hpp"
#include "drivers/exec/exec.hpp"
#include "harness/base/lists.hpp"
#include "harness/config/redaction.hpp"
#include "program/console/declare.hpp"

namespace lockmark::cli {

std::vector<std::string> chosen_client::settings() const {
  std::vector<std::string> all{"lock=" + lock};
  all.insert(all.end(), options.begin(), options.end());
  return all;
}

void declare_client(CLI::App& app, std::string& to) {
  declare(app, "--client", to, "FILE",
          "test your own adapter file (see lockmark init), or a shipped client such as redisson or "
          "redisson@3.52.0 (see lockmark fetch)");
  for (const char* other : {"--lock", "--locks"}) {
    if (auto* const found = app.get_option_no_throw(other))
      app.get_option("--client")->excludes(found);
  }
}

chosen_client read_client(const std::string& given) {
  std::error_code unreadable;
  if (std::filesystem::is_regular_file(given, unreadable)) {
    return {"exec/lock", {"options.client=" + given}};
  }
  const std::string name = given.substr(0, given.find('@'));
  const std::string version = given.substr(std::min(name.size() + 1, given.size()));
  const std::vector<std::string> shipped = exec::shipped_clients();
  if (std::ranges::count(shipped, name) == 0 || !exec::is_version(version)) {
    throw usage_error(
        "--client: {} is neither a file nor a shipped client ({}); lockmark init python writes an "
        "example adapter",
        config::redacted_argument(given), joined(shipped));
  }
  if (version.empty()) return {"exec/" + name, {}};
  return {"exec/" + name, {"options.version=" + version}};
}

void select_client(const std::string& given, std::vector<std::string>& locks,
                   std::vector<std::string>& set) {
  if (given.empty()) return;
  const chosen_client client = read_client(given);
  locks = {client.lock};
  set.insert(set.begin(), client.options.begin(), client.options.end());
}

}  // namespace lockmark::cli
