#include "harness/output/run/run_sheet.hpp"

#include <fmt/format.h>

#include "harness/base/strings.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/markdown.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

// Leaves room for the address of the live report and the path of the final one.
constexpr std::size_t run_summary_lines = 20;
constexpr std::size_t what_if_summary_lines = 16;

fact client_fact(const stored::run_record& run) {
  if (!run.client) return {};
  fact code = "fingerprint " + run.client->fingerprint;
  if (run.client->gaps.empty()) return code;
  code.lines.front().content.text +=
      run.hosts.empty() ? " (partial)" : " (partial); agents may have run different code";
  for (const std::string& gap : run.client->gaps) code.add("- " + gap);
  return code;
}

sheet_table percentile_table(const stored::run_record& run, const row& r) {
  sheet_table table{"", {{"", "acquire", false}, {"", "n"}}};
  for (const char* name : {"p50", "p90", "p95", "p99", "p99.9", "p99.99", "max", "mean"})
    table.columns.push_back({"", name});
  for (const auto& [name, of] :
       {std::pair("latency", run.quantiles.response), {"service time", run.quantiles.service}}) {
    std::vector<sheet_cell> cells{{name}, {with_separators(std::to_string(of.n))}};
    for (const stored::quantile& entry : of.quantiles) {
      cells.push_back({quantile_text(r, entry)});
      if (entry.low_ns && !entry.refused)
        cells.back().range =
            " (" + time_text(entry.low_ns) + " to " + time_text(entry.high_ns) + ")";
    }
    // A damaged run may have other percentiles.
    cells.resize(table.columns.size() - 2, {"-"});
    for (const stored::time& t : {of.max_ns, of.mean_ns})
      cells.push_back({time_text(t, r.is_bound_at(1))});
    table.rows.push_back(std::move(cells));
  }
  table.notes.emplace_back(
      "Values in parentheses are 95 % confidence intervals. Latency is measured from the scheduled "
      "start of an attempt, and service time from its first request.");
  return table;
}

void add_provenance(const recorded_run& run, sheet& to) {
  const json& origin = stored::member_of(run.content(), "provenance");
  std::vector<std::string> lines{"run: " + run.run.id,
                                 "started: " + shown(json(run.run.started_utc)),
                                 fmt::format("seed: {}", run.run.seed)};
  for (const auto& [label, key] : {std::pair("lockmark", "lockmark_version"),
                                   {"revision", "git_revision"},
                                   {"uncommitted changes", "git_dirty"},
                                   {"compiler", "compiler"},
                                   {"build", "build_type"}}) {
    lines.push_back(fmt::format("{}: {}", label, shown(stored::member_of(origin, key))));
  }
  for (const auto& [name, value] : stored::member_of(origin, "host").items())
    lines.push_back(fmt::format("host {}: {}", name, shown(value)));
  for (const auto& [name, value] : run.provenance.server) lines.push_back(name + ": " + value);
  std::size_t bytes = run.provenance.job.size();
  for (const std::string& line : lines) bytes += line.size();
  if (bytes > most_markdown_bytes / 2) {
    return to.add_section("", false, medium::markdown)
        .add({"The provenance is too long to show here. See run.json."});
  }
  sheet_section& section = to.add_section("Provenance", true, medium::markdown);
  section.add_all(lines, text_role::item);
  section.add_figure(
      {[job = run.provenance.job](std::size_t, const style&) { return std::vector{job}; }});
}

void fill_run(const recorded_run& run, const row& r, const std::filesystem::path& folder,
              const std::string& details_command, sheet& to) {
  run_facts facts;
  facts.client = client_fact(run);
  add_safety_facts(run, r, facts);
  add_load_facts(run, r, facts);
  add_wait_facts(run, facts);
  const std::string title = fmt::format("{}{}{} on {}", name_of_lock(r),
                                        r.scenario.empty() ? "" : ", ", r.scenario, run.run.target);
  to.markdown_title = title;
  to.is_comment = true;
  to.conclusion.cover({headline_id});
  to.summary_lines = run_summary_lines + (run.what_if ? what_if_summary_lines : 0);
  sheet_section& full = to.add_section("", false, medium::full);
  full.add({title}, {medium::text});
  add_full_report(run, r, facts, full);
  full.add_table(percentile_table(run, r), {medium::markdown});
  add_summary(run, r, facts, folder, to.add_section(title, false, medium::summary));
  add_what_if(run, to);
  if (!details_command.empty())
    to.sections.back().add({.text = "Details:", .command = details_command}, {medium::summary});
  add_load_tables(run, r, to);
  sheet_section& costs = to.add_section("Requests and server resources", true, medium::html);
  add_server_costs(facts, costs);
  add_request_tables(run, costs);
  add_provenance(run, to);
}

}  // namespace

output run_output(const recorded_run& run, const std::filesystem::path& folder,
                  const std::string& details_command) {
  const row r = row_of(run);
  return {.fill = [=](sheet& to) { fill_run(run, r, folder, details_command, to); },
          .obligations = r.obligations};
}

}  // namespace lockmark::report
