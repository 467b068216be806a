#include "runner/servers/probe_memory.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

namespace lockmark::cli {
namespace {

constexpr const char* probe_variable_name = "LOCKMARK_GATE_PROBE";

std::optional<run::probe_finding> read_probe(const nlohmann::ordered_json& section) {
  using enum run::probe_state;
  if (!section.is_object()) return std::nullopt;
  const auto state = section.find("state");
  const auto text = section.find("text");
  if (state == section.end() || text == section.end() || !text->is_string()) return std::nullopt;
  for (const run::probe_state known : {inconclusive, passed, granted_twice, never_freed}) {
    if (*state == std::string(name_of(known))) return {{known, text->get<std::string>()}};
  }
  return std::nullopt;
}

run::probe_record inherited_probe() {
  const char* const value = std::getenv(probe_variable_name);
  if (value == nullptr) return {};
  const auto found = read_probe(nlohmann::ordered_json::parse(value, nullptr, false));
  return {found, found.has_value()};
}

}  // namespace

run::probe_record& probe_memory::record_of(const run::setup& s, const option_values& options,
                                           const resolved_target& where) {
  // Temporary servers get new ports whenever the command restarts them.
  const std::size_t query = std::min(where.url.find('?'), where.url.size());
  std::vector<std::string> key{std::string(s.lock.name), s.client ? s.client->fingerprint : "",
                               where.own ? where.topology + where.url.substr(query) : where.url};
  for (const auto& [name, value] : options) key.insert(key.end(), {name, value});
  return records_.try_emplace(std::move(key), inherited_probe()).first->second;
}

std::optional<run::probe_finding> probe_of(const report::recorded_run& run) {
  const nlohmann::ordered_json::json_pointer section("/verdict/probe");
  return run.content.contains(section) ? read_probe(run.content.at(section)) : std::nullopt;
}

std::string probe_variable(const run::probe_finding& found) {
  const nlohmann::ordered_json section{{"state", name_of(found.state)}, {"text", found.text}};
  return fmt::format("{}={}", probe_variable_name, section.dump());
}

}  // namespace lockmark::cli
