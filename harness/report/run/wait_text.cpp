#include "harness/report/run/wait_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::report {
namespace {

const wait_part& largest_part(const json& shares) {
  return *std::ranges::max_element(
      wait_parts, {}, [&shares](const wait_part& p) { return real_of(look(shares, {p.name})); });
}

std::string part_text(const json& shares, const wait_part& p) {
  return fmt::format("{:.0f} % {}", 100 * real_of(look(shares, {p.name})), p.phrase);
}

// Leaves out the small parts, and the slowest attempts unless they waited for something else.
json wait_sentence(const json& waits) {
  constexpr double notable_share = 0.05;
  const json& all = look(waits, {"all"});
  if (!all.is_object()) return {};
  const auto share = [&all](const wait_part& p) { return real_of(look(all, {p.name})); };
  std::vector<wait_part> parts(wait_parts.begin(), wait_parts.end());
  std::erase_if(parts, [&](const wait_part& p) { return share(p) < notable_share; });
  std::ranges::stable_sort(parts, std::greater{}, share);
  std::string text =
      fmt::format("{} on average: {}", shown_time(look(waits, {"mean_ns"})),
                  joined(parts, [&all](const wait_part& p) { return part_text(all, p); }));
  const json& slowest = look(waits, {"slowest"});
  const wait_part& main_part = largest_part(slowest);
  const double more = real_of(look(slowest, {main_part.name})) - share(main_part);
  if (&main_part == &largest_part(all) || more < 0.15) return text;
  return text + "; for the slowest 1 %, " + part_text(slowest, main_part);
}

json commands_text(const json& content) {
  constexpr std::size_t most_named = 12;
  constexpr double least_per_grant = 0.05;
  std::vector<std::pair<std::string, double>> commands;
  for (const auto& named : commands_per_grant(content)) {
    if (named.second >= least_per_grant) commands.emplace_back(named);
  }
  if (commands.empty()) return {};
  std::ranges::stable_sort(commands, std::greater{}, [](const auto& c) { return c.second; });
  const char* const more = commands.size() > most_named ? ", and others" : "";
  commands.resize(std::min(commands.size(), most_named));
  const auto text = [](const auto& c) { return fmt::format("{:.2f} {}", c.second, c.first); };
  return joined(commands, text) + more;
}

json resources_text(const json& resources) {
  std::vector<std::string> texts;
  if (!resources.is_object()) return {};
  for (const auto& [name, use] : resources.items()) {
    const double peak = real_of(look(use, {"peak"})), growth = real_of(look(use, {"growth"}));
    if (peak <= 0) continue;
    texts.push_back(
        fmt::format("{} peaked at {:.0f} ({:+.0f} during the load)", name, peak, growth));
  }
  return texts.empty() ? json() : json(joined(texts, {}, "; "));
}

json logged_lines(const json& logged) {
  constexpr std::size_t most_shown = 3;
  json lines = json::array();
  for (std::size_t i = 0; logged.is_array() && i < std::min(logged.size(), most_shown); ++i) {
    lines.push_back({{"count", look(logged[i], {"count"})},
                     {"text", look(logged[i], {"text"})},
                     {"first", i == 0}});
  }
  return lines;
}

json request_rows(const json& messages) {
  json rows = json::array();
  for (const json& m : messages.is_array() ? messages : json::array()) {
    const json& took = look(m, {"duration_ns"});
    rows.push_back({{"call", shown(look(m, {"call"}))},
                    {"at", fmt::format("{:+.2f} ms", real_of(look(m, {"at_ns"})) / 1e6)},
                    {"took", is_true(look(m, {"notification"})) ? "notification"
                             : took.is_null()                   ? "no reply"
                                                                : shown_time(took)},
                    {"server", shown(look(m, {"server"}))},
                    {"request", shown(look(m, {"text"}))},
                    {"first", rows.empty()}});
  }
  return rows;
}

}  // namespace

std::map<std::string, double> commands_per_grant(const json& content) {
  std::map<std::string, double> commands;
  const json& counters = look(content, {"cost_per_acquire", "server"});
  const double grants = real_of(look(content, {"cost_per_acquire", "grants"}));
  if (!counters.is_object() || grants <= 0) return commands;
  for (const auto& [counter, count] : counters.items()) {
    std::string_view name = counter;
    if (take_prefix(name, "cmd.")) commands[std::string(name)] = real_of(count) / grants;
  }
  return commands;
}

json wait_data(const json& content) {
  const json& waits = look(content, {"waits"});
  const json& requests = look(waits, {"requests"});
  const bool has_lock = look(content, {"writes", "has_lock"}) != false;
  return {{"wait_sentence", has_lock ? json(wait_sentence(waits)) : json()},
          {"hang_text", look(waits, {"hang", "text"})},
          {"logged_lines", logged_lines(look(content, {"verdict", "errors", "logged"}))},
          {"requests_text", look(requests, {"text"})},
          {"lone_requests", request_rows(look(requests, {"lone"}))},
          {"handoff_requests", request_rows(look(requests, {"handoff"}))},
          {"commands_text", commands_text(content)},
          {"resources_text", resources_text(look(content, {"resources"}))}};
}

}  // namespace lockmark::report
