#include "runner/servers/probe_memory.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

namespace lockmark::cli {
namespace {

constexpr const char* probe_variable_name = "LOCKMARK_GATE_PROBE";

std::optional<run::probe_finding> read_probe(const stored::probe_section& saved) {
  using enum run::probe_state;
  for (const run::probe_state known : {inconclusive, passed, granted_twice, never_freed}) {
    if (saved.state == name_of(known)) return {{known, saved.text}};
  }
  return std::nullopt;
}

run::probe_record inherited_probe() {
  const char* const value = std::getenv(probe_variable_name);
  if (value == nullptr) return {};
  const auto found = read_probe(
      stored::decode_usable<stored::probe_section>(stored::json::parse(value, nullptr, false)));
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
  return read_probe(run.verdict.probe);
}

std::string probe_variable(const run::probe_finding& found) {
  const nlohmann::ordered_json section{{"state", name_of(found.state)}, {"text", found.text}};
  return fmt::format("{}={}", probe_variable_name, section.dump());
}

}  // namespace lockmark::cli
