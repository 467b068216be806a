#include "harness/output/html/page.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/output/html/page_data.hpp"
#include "harness/output/html/template.hpp"
#include "harness/output/run/hold_timeline.hpp"
#include "harness/output/run/run_sheet.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/text/escape.hpp"

namespace lockmark::report::html {
namespace {

namespace fs = std::filesystem;

// Total stretches of time of all runs; bounds the size of a page with many runs.
constexpr std::size_t stretches_in_all = 2400;
constexpr std::size_t most_stretches = 240;
constexpr std::size_t fewest_stretches = 10;
// With more runs, each part has no charts of its own.
constexpr std::size_t most_in_full = 40;

std::vector<subject> read_all(const std::vector<fs::path>& runs) {
  const std::size_t each =
      std::clamp(stretches_in_all / runs.size(), fewest_stretches, most_stretches);
  return transformed(runs, [each](const fs::path& path) { return read_subject(path, each); });
}

// In the table's order. Rows carry a number as name here, since folders may have equal names.
void rank(std::vector<subject>& subjects) {
  std::vector<row> rows;
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    rows.push_back(subjects[i].in_table);
    rows.back().run = std::to_string(i);
  }
  std::vector<subject> sorted;
  for (const row& r : ranked(std::move(rows))) {
    sorted.push_back(std::move(subjects[std::stoul(r.run)]));
  }
  subjects = std::move(sorted);
}

std::vector<std::string> footer_of(const std::vector<subject>& subjects) {
  const auto origins = transformed(subjects, [](const subject& s) { return s.in_table.origin; });
  std::vector<std::string> lines = provenance_lines(combined(origins));
  lines.push_back(
      fmt::format("Written by lockmark {}. This file includes Chart.js {} (MIT license, © Chart.js "
                  "contributors).",
                  assets.at("lockmark_version"), assets.at("chart_js_version")));
  return lines;
}

// A run that is not shown in full has no folded sections, and a timeline only for an overlap.
std::string run_markup(const subject& s, const json& data, bool in_full) {
  constexpr std::size_t most_holders = 8;
  sheet facts;
  run_output(s.run).fill(facts);
  if (!in_full) std::erase_if(facts.sections, std::mem_fn(&sheet_section::is_folded));
  sheet_timeline holders = hold_timeline(s.run, most_holders);
  if (in_full || has_span(holders, span_kind::overlap)) {
    facts.sections.emplace(facts.sections.begin() + 1)->add_timeline(std::move(holders));
  }
  return filled("run", data) + page_of(std::move(facts)).main + filled("run_details", data);
}

}  // namespace

std::string page(const std::vector<fs::path>& runs) {
  std::vector<subject> subjects = read_all(runs);
  rank(subjects);
  name_apart(subjects);
  chart_sheet sheet;
  html_page shell;
  if (subjects.size() == 1) {
    const json data = run_data(subjects[0], true, sheet);
    shell.title = data.at("title");
    shell.header = filled("about", data);
    shell.main = "<nav></nav>\n" + run_markup(subjects[0], data, true);
  } else {
    json each = json::array();
    const bool in_full = subjects.size() <= most_in_full;
    std::string parts;
    for (const subject& s : subjects) {
      json run = run_data(s, in_full, sheet);
      parts += filled("open_run", run) + run_markup(s, run, in_full) + "</details>\n";
      // The overview needs no other section of run.json, and a page may have thousands of runs.
      run["json"] = json{{"verdict", s.run.content().at("verdict")}};
      each.push_back(std::move(run));
    }
    json data = overview_data(subjects, sheet);
    data["runs"] = std::move(each);
    shell.title = fmt::format("{} runs", subjects.size());
    shell.main = filled("overview", data) + parts;
  }
  json scripts{{"chart_data", sheet.data()}};
  for (const auto& [name, text] : assets) scripts[std::string(name)] = text;
  scripts["live_js"] = "";
  shell.scripts = filled("scripts", scripts);
  shell.footer = footer_of(subjects);
  return html_document(shell);
}

std::string filled(std::string_view name, const json& data) {
  return templates::filled({templates, markup_text, formatted}, name, data);
}

}  // namespace lockmark::report::html
