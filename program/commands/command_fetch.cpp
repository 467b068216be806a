// lockmark fetch: downloads a shipped client's library and builds its adapter.
#include <unistd.h>

#include <algorithm>
#include <memory>

#include "drivers/exec/exec.hpp"
#include "drivers/exec/sources/adapter_files.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/job/redaction.hpp"
#include "program/options/commands.hpp"

namespace lockmark::cli {
namespace {

// Returns whether the script succeeded. It prints its own errors. The guard ends the script and its
// package manager if a signal ends lockmark.
bool run_build_script(std::vector<std::string> arguments) {
  const child_options options{.program = exec::adapter_sources() / "build",
                              .arguments = std::move(arguments),
                              .inherit_descriptors = true};
  child_process script = child_process::guarded(options, STDERR_FILENO);
  return script.wait() == 0;
}

int fetch_clients(const std::vector<std::string>& wanted) {
  if (wanted.empty()) return run_build_script({"--supported"}) ? 0 : 2;
  const std::vector<std::string> shipped = exec::shipped_clients();
  std::vector<std::string> arguments{"--to", std::filesystem::absolute(exec::fetch_folder())};
  for (const std::string& given : wanted) {
    const std::string client = given.starts_with("exec/") ? given.substr(5) : given;
    const std::string name = client.substr(0, client.find('@'));
    const std::string version = client.substr(std::min(name.size() + 1, client.size()));
    if (std::ranges::count(shipped, name) == 0 || !exec::is_version(version)) {
      throw usage_error("cannot fetch {}; expected NAME or NAME@VERSION, where NAME is one of {}",
                        config::redacted_argument(given), joined(shipped));
    }
    arguments.push_back(version.empty() ? name : client);
  }
  return run_build_script(arguments) ? 0 : 2;
}

}  // namespace

command_action fetch_command(CLI::App& app, const context& /*c*/) {
  const auto wanted = std::make_shared<std::vector<std::string>>();
  app.add_option("clients", *wanted,
                 "clients to fetch, as NAME or NAME@VERSION; omit this argument to list the "
                 "clients with their default and supported versions")
      ->type_name("CLIENT");
  app.footer(
      "The library is downloaded with its language's package manager (mvn, pip, go or npm) into "
      "~/.cache/lockmark/clients. A VERSION such as 5 or 5.2 means the newest release of that "
      "series.\n\n"
      "Exit status:\n"
      "  0  the clients are ready\n"
      "  2  usage error, or a download or build failed\n\n"
      "Example:\n"
      "  lockmark fetch redisson@3.52.0 redis_py@5 kazoo");
  return [wanted] { return fetch_clients(*wanted); };
}

}  // namespace lockmark::cli
