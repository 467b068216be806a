// The user's settings of local servers. They are part of a topology's name, in the form that
// config::target::redacted() prints: "redis@8.0?appendfsync=always&appendonly=yes".
//
// config::parse_target has checked their characters, so a value cannot contain a path, a quote or a
// line break.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "deploy/local/error.hpp"
#include "deploy/local/topology.hpp"
#include "harness/base/session_override.hpp"

namespace lockmark::local {

using server_settings = std::map<std::string, std::string>;

struct setting_unit {
  std::string_view suffix;  // in lower case
  double factor = 1;
};

// `settings` have no effect while the setting `needs` is empty or matches the globs in `off`.
struct setting_dependency {
  std::string_view settings;
  std::string_view needs;
  std::string_view off = "off no 0";
};

// How one backend takes settings. Lists of names are globs, separated by blanks, in the spelling of
// normalized_setting().
struct setting_rules {
  // lockmark needs these to control the servers, or they would open them to others.
  std::string_view reserved{};
  // The server accepts these, but they have no effect.
  std::string_view ignored{};
  // Phrases, separated by '|', with which the server logs that it changed or dropped a setting.
  std::string_view warnings{};
  // Adds one setting to a server's command line or files. Skips sentinels and poolers.
  void (*apply)(server_spec&, const std::string& name, const std::string& value) = nullptr;
  // For a server that does not check its settings. Returns the problem, or an empty text.
  std::string (*problem)(std::string_view topology, const std::string& name,
                         const std::string& value) = nullptr;
  // For a server that does not report its durability. Empty if the settings do not change it.
  std::string_view (*durability)(const server_settings&) = nullptr;
  // The value that the cluster's first server uses, or nothing if it is unknown. Required.
  std::optional<std::string> (*read)(const cluster_info&, const std::string& name) = nullptr;
  std::span<const setting_unit> units{};
  std::string_view need_replicas{};
  std::span<const setting_dependency> dependencies{};
  std::span<const session_override> overrides{};
};

// Empty rules if the topology takes no settings.
setting_rules rules_of(std::string_view topology);

// In lower case, and with '_' for '-'.
std::string normalized_setting(std::string_view name);

std::string_view without_settings(std::string_view topology);
server_settings settings_in(std::string_view topology);

// Throws start_error if a setting is known to be unusable before any server starts.
void check_settings(std::string_view topology);

// `plain` with the settings in `name`, which becomes its name. Throws as check_settings does.
topology with_settings(topology plain, std::string_view name);

// The error of a failed start, with the settings and what the server logged about them.
start_error blame_settings(std::string_view topology, const start_error& error);

// Throws start_error if a running server has logged that it changed or dropped a setting.
void confirm_settings(const cluster_info& cluster);

}  // namespace lockmark::local
