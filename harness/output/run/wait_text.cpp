#include "harness/output/run/wait_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

const wait_part& largest_part(const stored::wait_shares& shares) {
  return *std::ranges::max_element(wait_parts, {},
                                   [&shares](const wait_part& p) { return shares.*p.share; });
}

std::string part_text(const stored::wait_shares& shares, const wait_part& p) {
  return fmt::format("{:.0f} % {}", 100 * shares.*p.share, p.phrase);
}

// Leaves out the small parts, and the slowest attempts unless they waited for something else.
json wait_sentence(const stored::run_record& run) {
  const stored::waits_section& waits = run.waits;
  constexpr double notable_share = 0.05;
  if (!waits.all) return {};
  const stored::wait_shares& all = *waits.all;
  const auto share = [&all](const wait_part& p) { return all.*p.share; };
  std::vector<wait_part> parts(wait_parts.begin(), wait_parts.end());
  std::erase_if(parts, [&](const wait_part& p) { return share(p) < notable_share; });
  std::ranges::stable_sort(parts, std::greater{}, share);
  std::string text = fmt::format(
      "{} on average{}: {}", time_text(waits.mean_ns),
      run.counts.in_flight_at_end + run.counts.dropped > 0 ? ", for the attempts that ended" : "",
      joined(parts, [&all](const wait_part& p) { return part_text(all, p); }));
  if (const auto& when = waits.when) {
    text += fmt::format("; {:.0f} % of it ended between {:.1f} s and {:.1f} s", 100 * when->share,
                        when->from_s, when->until_s);
  }
  const stored::wait_shares& slowest = waits.slowest;
  const wait_part& main_part = largest_part(slowest);
  const double more = slowest.*main_part.share - share(main_part);
  if (&main_part == &largest_part(all) || more < 0.15) return text;
  return text + "; for the slowest 1 %, " + part_text(slowest, main_part);
}

// The causes quote the same division of the wait, so a busy key may have a small part of it.
json backlog_note(const stored::run_record& run) {
  constexpr double notable_share = 0.2;
  const stored::bottleneck_section& b = run.verdict.bottleneck;
  if (b.kind == "pool" && b.second.kind.empty() && run.verdict.saturated &&
      run.durations.queue_lag.count > 0)
    return "the other queued time was for the clients that these attempts occupied";
  const bool is_explained =
      b.second.kind == "clients" || b.second.kind == "pool" || b.second.kind == "hot_key";
  const bool has_queue = run.durations.queue_lag.count + run.durations.pool_wait.count > 0;
  if (!has_queue || !run.waits.all || run.waits.all->queued < notable_share ||
      b.kind != "hot_key" || is_explained)
    return {};
  return fmt::format(
      "{:.0f} % was queued for the clients or connections that these attempts occupied",
      100 * run.waits.all->queued);
}

json what_if_hint(const stored::run_record& run) {
  if (run.verdict.bottleneck.kind != "unknown" || run.what_if) return {};
  return "the cause is not known; lockmark run --what-if measures which change helps";
}

json commands_text(const stored::run_record& run) {
  constexpr std::size_t most_named = 12;
  constexpr double least_per_grant = 0.05;
  std::vector<std::pair<std::string, double>> commands;
  for (const auto& named : commands_per_grant(run)) {
    if (named.second >= least_per_grant) commands.emplace_back(named);
  }
  if (commands.empty()) return {};
  std::ranges::stable_sort(commands, std::greater{}, [](const auto& c) { return c.second; });
  const char* const more = commands.size() > most_named ? ", and others" : "";
  commands.resize(std::min(commands.size(), most_named));
  const auto text = [](const auto& c) { return fmt::format("{:.2f} {}", c.second, c.first); };
  return joined(commands, text) + more;
}

std::string resources_text(const stored::named<stored::resource_use>& resources) {
  std::vector<std::string> texts;
  for (const auto& [name, use] : resources) {
    if (use.peak <= 0) continue;
    texts.push_back(
        fmt::format("{} peaked at {:.0f} ({:+.0f} during the load)", name, use.peak, use.growth));
  }
  return joined(texts, {}, "; ");
}

json logged_lines(const std::vector<stored::counted_text>& logged) {
  constexpr std::size_t most_shown = 3;
  json lines = json::array();
  for (std::size_t i = 0; i < std::min(logged.size(), most_shown); ++i)
    lines.push_back({{"count", logged[i].count}, {"text", logged[i].text}, {"first", i == 0}});
  return lines;
}

json request_rows(const std::vector<stored::request>& requests) {
  json rows = json::array();
  for (const stored::request& r : requests) {
    rows.push_back({{"call", r.call},
                    {"at", fmt::format("{:+.2f} ms", r.at_ns / 1e6)},
                    {"took", r.notification  ? "notification"
                             : r.duration_ns ? time_text(r.duration_ns)
                                             : "no reply"},
                    {"server", r.server},
                    {"request", r.text},
                    {"first", rows.empty()}});
  }
  return rows;
}

}  // namespace

std::map<std::string, double> commands_per_grant(const stored::run_record& run) {
  std::map<std::string, double> commands;
  const double grants = run.cost_per_acquire.grants.value_or(0);
  if (grants <= 0) return commands;
  for (const auto& [counter, count] : run.cost_per_acquire.server) {
    std::string_view name = counter;
    if (take_prefix(name, "cmd."))
      commands[std::string(name)] = static_cast<double>(count) / grants;
  }
  return commands;
}

json wait_data(const stored::run_record& run) {
  const stored::waits_section& waits = run.waits;
  return {{"wait_sentence", run.writes.has_lock ? wait_sentence(run) : json()},
          {"backlog_note", backlog_note(run)},
          {"what_if_hint", what_if_hint(run)},
          {"hang_text", waits.hang.text},
          {"logged_lines", logged_lines(run.verdict.errors.logged)},
          {"requests_text", waits.requests.text},
          {"lone_requests", request_rows(waits.requests.lone)},
          {"handoff_requests", request_rows(waits.requests.handoff)},
          {"commands_text", commands_text(run)},
          {"resources_text", resources_text(run.resources)}};
}

}  // namespace lockmark::report
