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

bool shows_all_metrics(const report::comparison& c, const table_options& g) {
  return g.wide || c.shape == report::layout::by_scenario;
}

// The method and the conclusion, which surround a table with all metrics.
std::pair<report::sheet, report::sheet> frame_of(const report::sheet& s) {
  return {{.method = s.method}, {.conclusion = s.conclusion}};
}

std::string markdown_page(const report::comparison& c, const table_options& g, language in) {
  const report::sheet s = report::sheet_of(c, in);
  if (!shows_all_metrics(c, g)) return report::sheet_markdown(s);
  const auto [above, below] = frame_of(s);
  return fmt::format("{}\n{}\n{}{}", report::sheet_markdown(above),
                     report::table_markdown(c.rows, in), report::sheet_markdown(below),
                     g.full ? "\n" + report::overview_markdown(c.rows, in) : "");
}

std::string terminal_page(const report::comparison& c, const table_options& g) {
  const report::sheet s = report::sheet_of(c, language_of(g));
  const std::size_t width = width_of(stdout);
  const report::style look = style_of(screen_of(stdout));
  if (!shows_all_metrics(c, g)) return report::sheet_terminal(s, width, look);
  const auto [above, below] = frame_of(s);
  return fmt::format("{}\n{}\n{}", report::sheet_terminal(above, width),
                     report::table_terminal(c.rows, width, s.in, look, g.wide),
                     report::sheet_terminal(below, width));
}

}  // namespace

report::comparison empty_comparison(const table_options& g) {
  report::comparison c{
      .shape = g.layout(), .repeats = g.runs_a_row(), .fastest_first = g.order == "speed"};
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
  bool saved = save(out / "table.md", markdown_page(c, g, language::english));
  saved &= save(out / "table.zh.md", markdown_page(c, g, language::chinese));
  saved &= save(out / "table.csv", report::table_csv(c.rows));
  saved &= save(out / "table.json", report::table_json(c.rows));
  return saved;
}

void save_page(const report::comparison& c, const table_options& g) {
  output_file("--out", std::filesystem::path(g.out) / "report.html")
      .write(report::sheet_html(report::sheet_of(c, language_of(g))));
}

void print_table(const report::comparison& c, const table_options& g) {
  print_result(g.format == "md"     ? markdown_page(c, g, language_of(g))
               : g.format == "csv"  ? report::table_csv(c.rows)
               : g.format == "json" ? report::table_json(c.rows)
                                    : terminal_page(c, g));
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
