#include "deploy/local/effective_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "deploy/local/server_settings.hpp"
#include "deploy/local/servers.hpp"
#include "deploy/local/versions.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::local {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(setting_warning, name, effective, text, locks)

namespace {

// Booleans and numbers with units become plain numbers. The letters of any other word are sorted,
// because they may be flags, which the server prints in its own order.
std::string canonical_word(std::string word, std::span<const setting_unit> units) {
  if (matches_any("on yes true", word)) return "1";
  if (matches_any("off no false", word)) return "0";
  double number = 0;
  const auto [suffix, error] = std::from_chars(word.data(), word.data() + word.size(), number);
  const auto unit = std::ranges::find(units, std::string_view(suffix), &setting_unit::suffix);
  if (error == std::errc{} && (*suffix == '\0' || unit != units.end())) {
    return fmt::format("{:.15g}", unit == units.end() ? number : number * unit->factor);
  }
  std::ranges::sort(word);
  return word;
}

// A server may reorder a list, and complete it with its defaults.
bool is_same_setting(std::string_view given, std::string_view reported,
                     const setting_rules& rules) {
  const auto words_of = [&rules](std::string_view value) {
    std::vector<std::string> words = words_in(lower_case(value), " ,");
    for (std::string& word : words) word = canonical_word(word, rules.units);
    std::ranges::sort(words);
    return words;
  };
  return given.empty() ? reported.empty()
                       : std::ranges::includes(words_of(reported), words_of(given));
}

// Completes "has no effect ...". Empty if the setting is active.
std::string why_inactive(const cluster_info& cluster, const setting_rules& rules,
                         const std::string& name) {
  if (matches_any(rules.need_replicas, name) &&
      !matches_any(servers_of(cluster.topology).replicated, kind_of(cluster.topology))) {
    return "without replicas";
  }
  for (const setting_dependency& rule : rules.dependencies) {
    if (!matches_any(rule.settings, name) || name == normalized_setting(rule.needs)) continue;
    const auto value = rules.read(cluster, std::string(rule.needs));
    if (!value || (!value->empty() && !matches_any(rule.off, lower_case(*value)))) continue;
    return fmt::format("while {} is {}", rule.needs, value->empty() ? "not set" : *value);
  }
  return {};
}

}  // namespace

setting_warnings review_settings(const cluster_info& cluster) {
  const setting_rules rules = rules_of(cluster.topology);
  setting_warnings all;
  for (const auto& [name, given] : settings_in(cluster.topology)) {
    const std::string subject = fmt::format("the server setting {}={} ", name, given);
    const std::string normal = normalized_setting(name);
    const std::optional<std::string> value = rules.read(cluster, name);
    if (const std::string why = why_inactive(cluster, rules, normal); !why.empty()) {
      all.push_back({name, given + " (inactive)", fmt::format("{}has no effect {}", subject, why)});
    } else if (!value) {
      all.push_back({name, given + " (unconfirmed)",
                     subject + "cannot be confirmed, because the server did not report it"});
    } else if (!is_same_setting(given, *value, rules)) {
      all.push_back({name, *value, fmt::format("{}has the effective value '{}'", subject, *value)});
    }
    for (const session_override& rule : rules.overrides) {
      if (rule.name != normal || rule.locks.empty() || !rule.option.empty()) continue;
      if (rule.except_on == kind_of(cluster.topology)) continue;
      const std::string current = value.value_or(given);
      if (is_same_setting(current, rule.value, rules) &&
          is_same_setting(rule.value, current, rules)) {
        continue;
      }
      all.push_back({name, std::string(rule.value),
                     fmt::format("{}is overridden: the sessions of {} use {}", subject,
                                 fmt::join(split(rule.locks, ' '), ", "), rule.value),
                     std::string(rule.locks)});
    }
  }
  return all;
}

std::string to_json(const setting_warnings& warnings) {
  return nlohmann::json(warnings).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

setting_warnings warnings_from_json(std::string_view text) {
  try {
    return nlohmann::json::parse(text).get<setting_warnings>();
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

run_settings settings_of_run(std::string_view topology, setting_warnings warnings,
                             std::string_view lock,
                             const std::map<std::string, std::string, std::less<>>& options) {
  server_settings settings = settings_in(topology);
  if (settings.empty()) return {};
  const setting_rules rules = rules_of(topology);
  for (const auto& [name, given] : settings) {
    for (const session_override& rule : rules.overrides) {
      const auto chosen = options.find(rule.option);
      if (rule.name != normalized_setting(name) || chosen == options.end()) continue;
      const auto words = words_in(lower_case(given), " -_");
      if (chosen->second == "server" || words_in(chosen->second, "_") == words) continue;
      warnings.push_back({name, chosen->second,
                          fmt::format("the server setting {}={} is overridden by options.{}={}",
                                      name, given, rule.option, chosen->second),
                          std::string(rule.locks)});
    }
  }
  run_settings result;
  for (const setting_warning& warning : warnings) {
    const auto is_variant = [&](const auto& option) {
      return matches_any(warning.locks, fmt::format("{}:{}={}", lock, option.first, option.second));
    };
    if (!matches_any(warning.locks, lock) && std::ranges::none_of(options, is_variant)) continue;
    settings[warning.name] = warning.effective;
    result.warnings.push_back(warning.text);
  }
  for (const auto& [name, value] : settings) {
    result.facts.emplace_back("server.setting." + name, value);
  }
  if (rules.durability != nullptr && !rules.durability(settings).empty()) {
    result.facts.emplace_back("server.durability", rules.durability(settings));
  }
  return result;
}

}  // namespace lockmark::local
