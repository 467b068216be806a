// lockmark report: finds saved results and prints them. It reads files and runs nothing.
#include <fmt/core.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/data/timeline.hpp"
#include "harness/output/html/page.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/output.hpp"
#include "harness/output/run/run_sheet.hpp"
#include "program/commands/run_summary.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/output_file.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/row_labels.hpp"
#include "runner/saved_command.hpp"
#include "runner/saving/command_ledger.hpp"
#include "runner/saving/junit_names.hpp"
#include "runner/saving/latest_result.hpp"
#include "runner/saving/result_index.hpp"
#include "studies/audit/audit_command.hpp"
#include "studies/capacity/capacity_command.hpp"
#include "studies/claims/claims_command.hpp"
#include "studies/faults/faults_command.hpp"
#include "studies/gate/gate_command.hpp"
#include "studies/gate/report/trend.hpp"
#include "studies/table/rows/table.hpp"
#include "studies/table/saved_table.hpp"

namespace lockmark::cli {
namespace {

struct report_options {
  std::vector<std::string> runs;
  std::string format = "text";
  bool timeline = false;
  bool verbose = false;
  bool wide = false;
  std::string lang = "en";
  std::string out;
  std::string junit;

  language in() const { return lang == "zh" ? language::chinese : language::english; }
};

constexpr std::array commands_with_results{"table",  "capacity", "gate",
                                           "faults", "claims",   "audit"};

std::vector<saved_result> results_in(const std::filesystem::path& folder) {
  std::vector<saved_result> all;
  for (const char* command : commands_with_results) {
    const std::filesystem::path file = folder / fmt::format("{}.json", command);
    // The index alone means that the command was stopped before it wrote a result.
    const auto index = has_file(file) ? std::nullopt : read_index(folder, command);
    const bool has_begun =
        (index && !index->has_only_runs) || has_file(verdict_file(folder, command));
    if (has_file(file) || has_begun) all.push_back({command, file});
  }
  return all;
}

saved_result latest_in(const std::filesystem::path& folder, const std::string& command) {
  return {command, latest_folder(folder, command) / (command + ".json")};
}

report::output read_result(const context& c, const saved_result& saved, const report_options& g) {
  const std::filesystem::path& file = saved.file;
  if (saved.command == "table") return read_table(file.parent_path()).output(g.in(), g.wide);
  if (saved.command == "capacity") return open_capacity(file);
  if (saved.command == "faults") return open_faults(file);
  if (saved.command == "claims") return open_claims(c, file);
  if (saved.command == "gate") return open_gate(file);
  return open_audit(file, g.verbose);
}

// `path` is a command's folder, its COMMAND.json, or the parent of a single such folder. Returns
// nothing for a run or a folder of runs. Throws usage_error if the path is ambiguous.
std::optional<saved_result> find_result(const std::filesystem::path& path) {
  if (has_file(path)) {
    for (const char* command : commands_with_results) {
      const std::string name = fmt::format("{}.json", command);
      if (path.filename() != name && path.filename() != index_file({}, command)) continue;
      return latest_in(path.has_parent_path() ? path.parent_path() : ".", command);
    }
    return std::nullopt;
  }
  if (has_file(path / "run.json")) return std::nullopt;
  std::vector<saved_result> found = results_in(path);
  if (found.empty() && run_folders_of(path).empty()) {
    for (const auto& folder : subfolders_of(path)) found.append_range(results_in(folder));
  }
  if (found.empty()) return std::nullopt;
  if (found.size() == 1) return latest_in(found.front().file.parent_path(), found.front().command);
  throw usage_error("{} contains several results; choose from {}", path.string(),
                    joined(found, [](const saved_result& r) { return r.file.string(); }));
}

// The run folders directly inside `path`, or else `path` itself.
std::vector<std::filesystem::path> runs_in(const std::filesystem::path& path) {
  path_list inside = has_file(path / "run.json") ? path_list{} : run_folders_of(path);
  return inside.empty() ? path_list{path} : inside;
}

// The table whose folder contains exactly these runs, if there is one.
std::optional<saved_result> table_of_runs(const std::vector<std::filesystem::path>& runs) {
  std::set<std::filesystem::path> given;
  for (const auto& run : runs) given.insert(std::filesystem::weakly_canonical(run / "run.json"));
  const std::filesystem::path folder = given.begin()->parent_path().parent_path();
  const auto index = has_file(folder / "table.json") ? read_index(folder, "table") : std::nullopt;
  if (!index) return std::nullopt;
  std::set<std::filesystem::path> listed;
  for (const indexed_run& entry : index->runs) listed.insert(folder / entry.run / "run.json");
  if (listed != given) return std::nullopt;
  return saved_result{"table", folder / "table.json"};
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

// A file gets the whole report, without the width and the colors of the terminal.
std::string rendered_report(const report::output& result, const report_options& g) {
  const std::string format = g.format == "faults" ? "md" : g.format;
  return g.out.empty() ? rendered(result, format, g.verbose) : report::render(result, format);
}

// In JUnit, the cases get the same names as from the command that saved them.
std::string rendered_as_saved(const report::output& result, const saved_result& saved,
                              const report_options& g) {
  if (g.format != "junit") return rendered_report(result, g);
  auto index = read_index(saved.file.parent_path(), saved.command).value_or(result_index{});
  // An audit does not save its options, but its cases name the target.
  if (index.options.empty() && !result.cases.empty()) {
    for (const auto& [name, value] : result.cases.front().properties) {
      if (name == "target") index.options = {"--on=" + value};
    }
  }
  return report::junit_xml(
      with_junit_names(report::junit_cases(result), index.options, index.directory));
}

std::string junit_of_runs(const std::vector<report::recorded_run>& runs) {
  std::vector<report::test_case> cases;
  for (const report::recorded_run& run : runs) {
    std::vector<std::string> options = run.run.arguments;
    // The first two words are the program and the command.
    options.erase(options.begin(),
                  options.begin() + std::min<std::ptrdiff_t>(2, std::ssize(options)));
    cases.push_back(with_junit_names({report::test_case_of(run)}, options).front());
  }
  return report::junit_xml(cases);
}

// Two tables are compared. Other results cannot be combined.
std::string report_of_results(const context& c, const report_options& g,
                              const std::vector<saved_result>& results) {
  const auto is_table = [](const saved_result& r) { return r.command == "table"; };
  if (g.format == "faults" && results.front().command != "faults") {
    throw usage_error("--format faults applies only to the runs of fault scenarios");
  }
  if (results.size() == 1) {
    const auto read = [&](const auto&) { return read_result(c, results.front(), g); };
    return rendered_as_saved(open_result(c, results.front(), read), results.front(), g);
  }
  if (results.size() != 2 || !std::ranges::all_of(results, is_table)) {
    throw usage_error("give one result folder, two table folders to compare, or run folders");
  }
  const auto table_in = [](const saved_result& r) {
    return read_table(r.file.parent_path()).comparison();
  };
  report::output both = report::side_by_side(table_in(results[0]), g.runs[0], table_in(results[1]),
                                             g.runs[1], g.in());
  for (std::size_t i = 0; i < results.size(); ++i) {
    // The rows have their own obligations. An unfinished table may lack the rows that matter.
    const verdicts::ledger of_side = with_saved_findings({}, c, results[i]).obligations;
    both.obligations.add(of_side.where([](const verdicts::obligation& o) {
      return o.of == verdicts::kind::completed && o.subject.empty();
    }),
                         g.runs[i]);
  }
  return rendered_as_saved(both, results[1], g);
}

std::string report_of_runs(const context& c, const report_options& g,
                           const std::vector<std::filesystem::path>& paths) {
  if (g.format == "html") return report::html::page(paths);
  const std::vector<report::recorded_run> runs = report::read_runs(paths);
  if (g.format == "faults") return rendered_report(fault_result(runs, {}, {}), g);
  if (g.format == "junit") return junit_of_runs(runs);
  if (runs.size() == 1 && g.format == "text" && !g.out.empty())
    return rendered_report(report::run_output(runs[0]), g);
  if (runs.size() == 1) return run_report(c, runs[0], paths[0], g.format, g.verbose);

  std::vector<report::row> rows;
  for (const auto& r : runs) rows.push_back(with_backend_labels(report::row_of(r)));
  return rendered_report(
      report::output_of_runs(report::ranked(std::move(rows)), g.in(), g.wide), g);
}

// `DIR/*/` matches the folder of each command, and also the links to its runs.
bool repeats_run_folders(const std::filesystem::path& folder, const std::vector<std::string>& all) {
  return is_command_folder(folder) && std::ranges::any_of(all, [&](std::filesystem::path other) {
           if (!other.has_filename()) other = other.parent_path();
           std::error_code missing;
           return has_file(other / "run.json") &&
                  equivalent(absolute(other).parent_path(), folder / "..", missing);
         });
}

std::string report_text(const context& c, const report_options& g) {
  if (g.timeline) {
    if (g.format == "csv" && g.runs.size() == 1) return report::timeline_csv(g.runs[0]);
    throw usage_error("--timeline requires --format csv and exactly one run");
  }
  if (const auto history = history_in(g); !history.empty()) {
    if (g.format != "junit" && g.format != "faults") {
      return rendered_report(gate::output_of(history), g);
    }
    throw usage_error(
        "--format {} does not apply to a gate history; use text, md, csv, json or html", g.format);
  }
  std::vector<saved_result> results;
  std::vector<std::filesystem::path> runs;
  for (const std::string& path : g.runs) {
    if (repeats_run_folders(path, g.runs)) continue;
    if (auto result = find_result(path)) {
      results.push_back(std::move(*result));
    } else {
      runs.append_range(runs_in(path));
    }
  }
  if (!results.empty() && !runs.empty()) {
    throw usage_error("{} is the result of lockmark {}, which cannot be combined with run folders",
                      results.front().file.string(), results.front().command);
  }
  // `lockmark report DIR/*/` shows the table in DIR. The data formats keep one row for each run.
  if (runs.size() > 1 && (g.format == "text" || g.format == "md")) {
    if (auto table = table_of_runs(runs)) results = {std::move(*table)};
  }
  return results.empty() ? report_of_runs(c, g, runs) : report_of_results(c, g, results);
}

int write_report(const context& c, report_options g) {
  const output_file out("--out", g.out);
  const output_file junit("--junit", g.junit);
  const std::string text = report_text(c, g);
  g.format = "junit";
  if (junit) junit.write(report_text(c, g));
  if (out) {
    out.write(text);
  } else {
    print_result(text);
  }
  return 0;
}

}  // namespace

command_action report_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<report_options>();
  app.add_option("runs", g->runs,
                 "the folder of any command, two table folders to compare, several run folders, or "
                 "a gate history file")
      ->type_name("RUN")
      ->required();
  declare_format(app, g->format,
                 "output format; faults prints a matrix of fault scenarios and locks",
                 {"text", "md", "json", "csv", "junit", "html", "faults"});
  app.add_flag("--timeline", g->timeline,
               "print the metrics of one run over time (requires --format csv)");
  declare_verbose(app, g->verbose);
  declare_table_view(app, g->lang, g->wide);
  declare(app, "--out", g->out, "FILE", "write the report to this file instead of standard output");
  declare(app, "--junit", g->junit, "FILE", "also write the verdicts to this file as JUnit XML");
  app.footer(
      "A report only reads files. It starts no server and runs no command.\n\n"
      "Exit status:\n"
      "  0  the report was written, whatever its verdict\n"
      "  2  usage error, or a file could not be read or written\n\n"
      "Examples:\n"
      "  lockmark report runs/capacity --format html --out capacity.html\n"
      "  lockmark report runs/before runs/after");
  return [c, g] { return write_report(c, *g); };
}

}  // namespace lockmark::cli
