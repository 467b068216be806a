#include "deploy/local/server_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "deploy/local/servers.hpp"
#include "harness/base/files.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::local {
namespace {

std::string problem_of(std::string_view topology, const std::string& name,
                       const std::string& value) {
  const setting_rules rules = rules_of(topology);
  if (matches_any(rules.reserved, normalized_setting(name))) {
    return "lockmark needs it to control the servers and keep them private; remove it, or start "
           "your own server and give its URL";
  }
  if (matches_any(rules.ignored, normalized_setting(name))) {
    return "the server would ignore it; remove it";
  }
  return rules.problem == nullptr ? "" : rules.problem(topology, name, value);
}

bool mentions(std::string_view line, std::string_view text) {
  return normalized_setting(line).find(normalized_setting(text)) != std::string::npos;
}

// The first line that names a setting, with the lines that complete it. Redis prints the
// reason on the line after a quotation.
std::string complaint_in(std::string_view log, const server_settings& settings) {
  const std::vector<std::string_view> lines = split(log, '\n');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto is_named = [&](const auto& setting) { return mentions(lines[i], setting.first); };
    if (std::ranges::none_of(settings, is_named)) continue;
    const bool is_quotation = lines[i].starts_with(">>>") && i + 1 < lines.size();
    return std::string(trimmed(lines[is_quotation ? i + 1 : i]));
  }
  return {};
}

}  // namespace

setting_rules rules_of(std::string_view topology) {
  const auto rules = servers_of(topology).settings;
  return rules == nullptr ? setting_rules{} : *rules;
}

std::string normalized_setting(std::string_view name) {
  std::string normal = lower_case(name);
  std::ranges::replace(normal, '-', '_');
  return normal;
}

std::string_view without_settings(std::string_view topology) {
  return topology.substr(0, topology.find('?'));
}

server_settings settings_in(std::string_view topology) {
  server_settings all;
  for (std::string_view name : split(cut_at(topology, '?').value_or(""), '&')) {
    const std::string_view value = cut_at(name, '=').value_or("");
    all.emplace(name, percent_decoded(value).value_or(""));
  }
  return all;
}

void check_settings(std::string_view topology) {
  std::set<std::string> seen;
  for (const auto& [name, value] : settings_in(topology)) {
    const bool is_new = seen.insert(normalized_setting(name)).second;
    const std::string problem =
        is_new ? problem_of(topology, name, value) : "it is given twice; remove one spelling";
    if (problem.empty()) continue;
    throw start_error(
        fmt::format("local:{}: cannot set {}: {}", without_settings(topology), name, problem));
  }
}

topology with_settings(topology plain, std::string_view name) {
  check_settings(name);
  const auto apply = rules_of(name).apply;
  if (apply == nullptr) {
    throw start_error(fmt::format("local:{} takes no settings; remove them", plain.name));
  }
  plain.name = name;
  plain.make = [make = plain.make, apply, settings = settings_in(name)](site& where) {
    plan planned = make(where);
    for (server_spec& server : planned.servers) {
      for (const auto& [setting, value] : settings) apply(server, setting, value);
    }
    return planned;
  };
  return plain;
}

start_error blame_settings(std::string_view topology, const start_error& error) {
  const server_settings settings = settings_in(topology);
  if (settings.empty() || error.log().empty()) return error;
  const std::string complaint = complaint_in(error.log(), settings);
  if (complaint.empty()) {
    return start_error(
        fmt::format("local:{} did not start: {}; check its settings", topology, error.what()),
        error.log());
  }
  return start_error(
      fmt::format("local:{} did not start, and the server reported \"{}\"; correct or remove the "
                  "setting",
                  topology, complaint),
      error.log());
}

void confirm_settings(const cluster_info& cluster) {
  const server_settings settings = settings_in(cluster.topology);
  if (settings.empty()) return;
  const std::vector<std::string_view> warnings = split(rules_of(cluster.topology).warnings, '|');
  for (const server_info& server : cluster.servers) {
    const std::string log = readable_text(server.log);
    for (const std::string_view line : split(log, '\n')) {
      const auto is_in_line = [line](std::string_view text) { return mentions(line, text); };
      if (std::ranges::none_of(warnings, is_in_line)) continue;
      if (std::ranges::none_of(settings, is_in_line, &server_settings::value_type::first)) continue;
      throw start_error(
          fmt::format("local:{}: {} did not take a setting as given, and reported \"{}\"; correct "
                      "or remove the setting",
                      cluster.topology, server.name, trimmed(line)));
    }
  }
}

}  // namespace lockmark::local
