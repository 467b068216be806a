// Why the attempts of a run waited, and what they cost its servers.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/run/waits.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_nodes_shown = 9;

const wait_part& largest_part(const stored::wait_shares& shares) {
  return *std::ranges::max_element(wait_parts, {},
                                   [&shares](const wait_part& p) { return shares.*p.share; });
}

std::string part_text(const stored::wait_shares& shares, const wait_part& p) {
  return fmt::format("{:.0f} % {}", 100 * shares.*p.share, p.phrase);
}

// Leaves out the small parts, and the slowest attempts unless they waited for something else.
std::string wait_sentence(const stored::run_record& run) {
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
std::string backlog_note(const stored::run_record& run) {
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

std::string commands_text(const stored::run_record& run) {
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

std::string one_node_text(const stored::node_section& node) {
  std::vector<std::string> facts;
  if (node.requests > 0) facts = {"p50 " + ns_text(node.p50_ns), "max " + ns_text(node.max_ns)};
  if (node.errors > 0) facts.push_back(counted(node.errors, "error"));
  return fmt::format("{} {}", node.address, joined(facts));
}

std::string node_text(const stored::run_record& run) {
  if (run.nodes.size() < 2) return "";
  std::vector<stored::node_section> worst = run.nodes;
  std::ranges::sort(worst, std::greater{}, [](const stored::node_section& node) {
    return std::tuple(node.errors, node.p50_ns);
  });
  worst.resize(std::min(worst.size(), most_nodes_shown));
  const std::size_t others = run.nodes.size() - worst.size();
  return joined(worst, one_node_text, "; ") +
         (others > 0 ? fmt::format("; and {} more in run.json", others) : "");
}

std::string connection_mode_text(const std::string& mode) {
  if (mode.empty()) return "the client's own connections";
  if (mode == "per_client") return "one connection per client";
  return mode == "shared" ? "shared connections" : "connections=" + mode;
}

std::string server_cpu_method(const stored::server_cpu_section& cpu) {
  if (!cpu.busiest_node_ns_per_cycle) return "";
  return fmt::format(
      " ({:.1f} % of a core by the server's {}, less {:.1f} % when idle; the cost changes with the "
      "rate)",
      100 * cpu.cores, cpu.source, 100 * cpu.idle_cores);
}

fact bottleneck_fact(const stored::run_record& run) {
  const stored::bottleneck_section& b = run.verdict.bottleneck;
  fact found = b.text;
  if (!b.second.text.empty()) found.add("also " + b.second.text);
  found.add(backlog_note(run));
  if (b.kind == "unknown" && !run.what_if)
    found.add("the cause is not known; lockmark run --what-if measures which change helps");
  return found;
}

std::string start_text(const stored::request& r) {
  return fmt::format("{:+.2f} ms", r.at_ns / 1e6);
}

std::string reply_text(const stored::request& r) {
  if (r.notification) return "notification";
  return r.duration_ns ? time_text(r.duration_ns) : "no reply";
}

fact requests_fact(const std::vector<stored::request>& requests) {
  fact all;
  for (const stored::request& r : requests) {
    all.add(fmt::format("{} at {}: {}, {}, {}", r.call, start_text(r), reply_text(r), r.server,
                        r.text));
  }
  return all;
}

void add_request_table(const char* title, const std::vector<stored::request>& requests,
                       sheet_section& to) {
  sheet_table table{title,
                    {{"", "call", false},
                     {"", "start"},
                     {"", "duration"},
                     {"", "server", false},
                     {"", "request", false, true}}};
  for (const stored::request& r : requests)
    table.rows.push_back({{r.call}, {start_text(r)}, {reply_text(r)}, {r.server}, {r.text}});
  if (!requests.empty()) to.add_table(std::move(table));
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

std::string server_cpu_text(const stored::run_record& run) {
  const stored::server_cpu_section& cpu = run.server_cpu;
  std::string unknown = cpu.unknown ? "unknown, because " + text_of(*cpu.unknown) : "";
  if (!cpu.busiest_node_ns_per_cycle) return unknown;
  const std::string load = fmt::format("per cycle at {}/s, with {}", rate_text(cpu.cycles_per_s),
                                       connection_mode_text(cpu.connections));
  const std::string busiest = ns_text(cpu.busiest_node_ns_per_cycle);
  if (!run.server_cpu_ns_per_cycle)
    return fmt::format("{} {}, on {}; the sum is {}", busiest, load, cpu.busiest_node, unknown);
  std::string all = fmt::format("{} {}", ns_text(run.server_cpu_ns_per_cycle), load);
  if (cpu.nodes <= 1) return all;
  return fmt::format("{}, on {} nodes; {} on the busiest, {}", all, cpu.nodes, busiest,
                     cpu.busiest_node);
}

void add_wait_facts(const stored::run_record& run, run_facts& to) {
  if (run.writes.has_lock) to.wait = wait_sentence(run);
  to.bottleneck = bottleneck_fact(run);
  to.slow_tail = run.verdict.bottleneck.tail.text;
  for (const std::string& cost : run.server.costs) to.server.add(cost);
  if (run.deadlocks) to.deadlock.add(run.deadlocks->plain_text(), run.deadlocks->text);
  to.hang = run.waits.hang.text;
  to.deadlock.shade = to.hang.shade = tone::doubtful;
  to.requests = run.waits.requests.text;
  to.lone_requests = requests_fact(run.waits.requests.lone);
  to.handoff_requests = requests_fact(run.waits.requests.handoff);
  if (const std::string commands = commands_text(run); !commands.empty())
    to.commands = "per grant, counted by the server: " + commands;
  to.resources = resources_text(run.resources);
  to.nodes = node_text(run);
  const std::string cpu = server_cpu_text(run);
  to.server_cpu.add(cpu + server_cpu_method(run.server_cpu), cpu);
}

void add_request_tables(const stored::run_record& run, sheet_section& to) {
  add_request_table("One cycle without contention", run.waits.requests.lone, to);
  add_request_table("One hand-off, from the start of the release", run.waits.requests.handoff, to);
}

}  // namespace lockmark::report
