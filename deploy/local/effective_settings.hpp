// Finds the user's settings that a local server accepted, but that do not take effect as given.
//
// Each setting is read back from the running server. It is inactive if a setting that it depends
// on is off, and changed if the server reports another value. Built-in locks also override some
// settings in their sessions. Each backend describes these cases in its setting_rules.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "deploy/local/record.hpp"

namespace lockmark::local {

struct setting_warning {
  std::string name;       // as the user spelled it
  std::string effective;  // the value to record
  std::string text;
  std::string locks = "*";  // globs of the locks that it concerns
};
using setting_warnings = std::vector<setting_warning>;

// Asks the first server, because all data nodes have the same settings. Blocks.
setting_warnings review_settings(const cluster_info& cluster);

// To pass warnings to another process. Invalid text yields no warnings.
std::string to_json(const setting_warnings& warnings);
setting_warnings warnings_from_json(std::string_view text);

struct run_settings {
  // "server.setting.NAME" with its effective value, and "server.durability" if no server has it.
  std::vector<std::pair<std::string, std::string>> facts;
  std::vector<std::string> warnings;
  bool stores_in_memory = false;
};

// The settings in the topology's name as they apply to a lock with these options.
run_settings settings_of_run(std::string_view topology, setting_warnings warnings,
                             std::string_view lock,
                             const std::map<std::string, std::string, std::less<>>& options);

}  // namespace lockmark::local
