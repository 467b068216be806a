// Determines which code an external client would run on this machine. The local sources come from
// adapter_dependencies.hpp. The scripts in clients/ ask the client's language for the rest.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/client_code.hpp"

namespace lockmark::exec {

struct client_snapshot {
  client_code code;
  std::map<std::filesystem::path, std::string> files;  // the SHA-256 of each file behind the parts

  // The name of a file that no longer has these contents. Empty if there is none.
  std::string changed_file() const;
};

// Selects an external client, as a job does.
struct client_choice {
  std::string lock;       // such as "exec/lock" or "faulty/exec/etcd"
  std::string file{};     // options.client
  std::string command{};  // options.command, or the command of an exec: target
  std::string version{};  // options.version
};

struct inspection_options {
  // Whether to build again if the sources cannot all be listed, so that no edit is missed. Only one
  // process of a run may do this.
  bool may_rebuild = false;
  std::function<bool()> is_cancelled{};
  // If set, this file keeps the list of dependencies for later processes with the same client and
  // sources. They still hash the files in that list.
  std::filesystem::path memo{};
};

// Installs and compiles an adapter file if necessary. If that fails or is cancelled, the
// fingerprint is partial, and starting the client reports the error. Nothing for a built-in lock,
// or if no client is selected. Throws usage_error if a build exceeds 3 minutes, or a shipped client
// is not installed.
std::optional<client_snapshot> inspect_client(const client_choice& client,
                                              const inspection_options& options = {});

// The command that starts an adapter file, with the cache entries of its current sources.
std::vector<std::string> launch_command(const std::filesystem::path& adapter);

}  // namespace lockmark::exec
