#include <fmt/core.h>

#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/gate/exports.hpp"
#include "harness/gate/trend.hpp"
#include "harness/report/fault_matrix.hpp"
#include "harness/report/html/page.hpp"
#include "harness/report/junit.hpp"
#include "harness/report/run_text.hpp"
#include "harness/report/table/table.hpp"
#include "program/commands/run_summary.hpp"
#include "program/console/declare.hpp"
#include "program/console/output_file.hpp"
#include "program/console/terminal.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/row_labels.hpp"

namespace lockmark::cli {
namespace {

struct report_options {
  std::vector<std::string> runs;
  std::string format = "text";
  bool timeline = false;
  bool verbose = false;
  std::string out;
};

int print_timeline(const report_options& g) {
  if (g.format != "csv" || g.runs.size() != 1) {
    throw usage_error("--timeline requires --format csv and exactly one run");
  }
  fmt::print("{}", report::timeline_csv(g.runs[0]));
  return 0;
}

std::string junit_of(const std::vector<report::recorded_run>& runs) {
  std::vector<report::test_case> cases;
  for (const auto& r : runs) cases.push_back(report::test_case_of(r));
  return report::junit_xml(cases);
}

// Empty unless the only argument is a file of `gate --history`.
std::vector<gate::history_record> history_in(const report_options& g) {
  if (g.runs.size() != 1 || !std::filesystem::is_regular_file(g.runs[0])) return {};
  const std::string text = read_input_file(g.runs[0], max_result_bytes);
  auto history = gate::parse_history(text);
  std::istringstream lines(history.empty() ? "" : text);
  std::size_t number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    if (line.find_first_not_of(" \t\r") == line.npos || !gate::parse_history(line).empty())
      continue;
    fmt::print(stderr, "lockmark: {}:{}: skipped, because it is not a gate record\n", g.runs[0],
               number);
  }
  return history;
}

int print_trend(const std::vector<gate::history_record>& history, const std::string& format) {
  if (format == "junit" || format == "faults") {
    throw usage_error(
        "--format {} does not apply to a gate history; use text, md, csv, json or html", format);
  }
  print_result(report::render(gate::output_of(history), format,
                              {width_of(stdout), style_of(screen_of(stdout))}));
  return 0;
}

int write_html(const report_options& g) {
  const output_file file("--out", g.out);
  const std::vector<std::filesystem::path> runs(g.runs.begin(), g.runs.end());
  const auto history = history_in(g);
  const std::string page =
      history.empty() ? report::html::page(runs) : report::render(gate::output_of(history), "html");
  if (file) {
    file.write(page);
  } else {
    fmt::print("{}", page);
  }
  return 0;
}

int print_report(const context& c, const report_options& g) {
  if (g.timeline) return print_timeline(g);
  if (const auto history = history_in(g); !history.empty()) return print_trend(history, g.format);
  std::vector<report::recorded_run> runs;
  for (const std::string& path : g.runs) runs.push_back(report::read_run(path));
  if (g.format == "faults") {
    fmt::print("{}", report::render(report::faults_output(runs, {}), "md"));
    return 0;
  }
  if (runs.size() == 1 && (g.format == "md" || g.format == "text")) {
    fmt::print("{}", g.format == "md" ? report::run_markdown(runs[0])
                                      : run_text(c, runs[0], g.runs[0], g.verbose));
    return 0;
  }
  if (runs.size() == 1 && g.format == "json") {
    fmt::print("{}\n", runs[0].content.dump(2));
    return 0;
  }
  if (g.format == "junit") {
    fmt::print("{}", junit_of(runs));
    return 0;
  }
  std::vector<report::row> rows;
  for (const auto& r : runs) rows.push_back(with_backend_labels(report::row_of(r)));
  rows = report::ranked(std::move(rows));
  fmt::print("{}", report::render(report::output_of_runs(rows, language::english, false), g.format,
                                  {width_of(stdout), style_of(screen_of(stdout))}));
  return 0;
}

}  // namespace

command_action report_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<report_options>();
  app.add_option("runs", g->runs,
                 "run folders or a gate history file; one folder produces a report, several "
                 "produce a comparison table, and a history produces a trend")
      ->type_name("RUN")
      ->required();
  declare_format(app, g->format,
                 "output format; faults prints a matrix of fault scenarios and locks",
                 {"text", "md", "json", "csv", "junit", "html", "faults"});
  app.add_flag("--timeline", g->timeline,
               "print the metrics of one run over time (requires --format csv)");
  declare_verbose(app, g->verbose);
  declare(app, "--out", g->out, "FILE",
          "write the HTML report to this file instead of standard output");
  return [c, g] {
    if (g->format == "html") return write_html(*g);
    if (!g->out.empty())
      throw usage_error(
          "--out requires --format html; other formats are written to standard output");
    return print_report(c, *g);
  };
}

}  // namespace lockmark::cli
