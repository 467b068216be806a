#include "program/commands/table/table_output.hpp"

#include <fmt/format.h>

#include <utility>

#include "harness/config/quantity.hpp"
#include "harness/report/table/table.hpp"
#include "harness/report/text.hpp"
#include "harness/run/run_job.hpp"
#include "program/console/output_file.hpp"
#include "program/console/terminal.hpp"
#include "program/runner/next_step.hpp"

namespace lockmark::cli {
namespace {

language language_of(const table_options& g) {
  return g.language == "zh" ? language::chinese : language::english;
}

// Leaves out the key that a sweep varies.
std::vector<message> workload_clauses(const config::job& job, const std::string& swept) {
  std::vector<message> clauses;
  const auto add = [&](std::string_view key, const char* id, std::vector<std::string> values) {
    const bool is_swept = !swept.empty() && (swept == key || swept == fmt::format("load.{}", key));
    if (!is_swept) clauses.emplace_back(id, std::move(values));
  };
  const std::uint64_t clients = job.clients_in_all();
  if (swept != "load.instances") {
    add("clients", clients == 1 ? "load_one_client" : "load_clients", {std::to_string(clients)});
  }
  if (!job.trace_file.empty()) {
    add("trace.file", "load_trace", {});
  } else {
    const bool has_one_key = job.keys.kind == config::key_choice::shape::one;
    add("keys", has_one_key ? "load_one_key" : "load_keys", {config::print_key_choice(job.keys)});
    if (job.arrives_by_rate())
      add("rate", "load_rate", {report::rate_text(run::offered_per_s(job))});
    add("hold", "load_hold", {config::print_distribution(job.hold)});
  }
  if (!job.think.always_zero()) add("think", "load_think", {config::print_distribution(job.think)});
  if (clients > 1) add("wait", "load_wait", {config::print_duration(job.wait)});
  if (job.rtt > duration::zero()) add("rtt", "load_rtt", {config::print_duration(job.rtt)});
  if (!job.faults.empty()) add("faults", "load_faults", {});
  if (!swept.empty()) add("", "load_swept", {swept});
  return clauses;
}

std::string rendered(const report::comparison& c, const table_options& g, language in,
                     std::string_view format) {
  return report::render(report::output_of(c, in, g.wide), format,
                        {width_of(stdout), style_of(screen_of(stdout))});
}

}  // namespace

report::comparison empty_comparison(const table_options& g) {
  report::comparison c{
      .shape = g.layout(), .repeats = g.runs_a_row(), .fastest_first = g.order == "speed"};
  c.full = g.full;
  c.sweep_key = g.sweep.key;
  for (const sweep_point& point : g.sweep.points) c.sweep_values.push_back(point.value);
  for (const std::string& scenario : scenarios_of(g)) {
    const config::job job = find_job(scenario, user_settings(g, scenario)).job;
    c.workloads.push_back({table_line{.scenario = scenario, .option = ""}.title(),
                           workload_clauses(job, g.sweep.key)});
  }
  return c;
}

bool save_tables(const report::comparison& c, const table_options& g) {
  const std::filesystem::path out = g.out;
  bool saved = save(out / "table.md", rendered(c, g, language::english, "md"));
  saved &= save(out / "table.zh.md", rendered(c, g, language::chinese, "md"));
  saved &= save(out / "table.csv", rendered(c, g, language::english, "csv"));
  saved &= save(out / "table.json", rendered(c, g, language::english, "json"));
  return saved;
}

void save_page(const report::comparison& c, const table_options& g) {
  output_file("--out", std::filesystem::path(g.out) / "report.html")
      .write(rendered(c, g, language_of(g), "html"));
}

void print_table(const report::comparison& c, const table_options& g) {
  print_result(rendered(c, g, language_of(g), g.format));
}

void print_next_steps(const context& program, const report::comparison& c, const table_options& g) {
  const std::filesystem::path out = g.out;
  std::string text = "\n";
  if (const std::string next = next_command(program, c.rows, out); !next.empty()) {
    text += text_of({"closing_next", {next}}, language_of(g)) + "\n";
  }
  text += text_of({"closing_report", {(out / "report.html").string()}}, language_of(g)) + "\n";
  print_result(text);
}

}  // namespace lockmark::cli
