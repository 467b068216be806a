#include "harness/output/html/live_page.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <iterator>
#include <sstream>

#include "harness/output/html/charts.hpp"
#include "harness/output/html/template.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report::html {
namespace {

constexpr std::size_t most_live_stretches = 120;

struct live_series {
  const char* name;
  double (*value_of)(const stretch&);
};

// A series that is 0 throughout is left out, unless it is the first.
json live_chart(const char* id, bool is_latency, std::initializer_list<live_series> all,
                const std::vector<stretch>& stretches, chart_sheet& sheet) {
  json series = json::array();
  std::vector<std::vector<std::string>> cells(stretches.size());
  for (const live_series& one : all) {
    const auto is_positive = [&one](const stretch& s) { return one.value_of(s) > 0; };
    const bool is_needed = series.empty() && !is_latency;
    if (!is_needed && std::ranges::none_of(stretches, is_positive)) continue;
    json values = json::array();
    for (std::size_t i = 0; i < stretches.size(); ++i) {
      const double value = one.value_of(stretches[i]);
      const bool is_known = !is_latency || value > 0;
      values.push_back(is_known ? rounded(value) : json());
      cells[i].push_back(!is_known    ? "-"
                         : is_latency ? duration_text(std::llround(value))
                                      : rate_text(value));
    }
    series.push_back({{"name", one.name}, {"values", std::move(values)}});
  }
  if (series.empty()) return {};
  json rows = json::array();
  for (std::size_t i = 0; i < stretches.size(); ++i) {
    rows.push_back(numbers_row(fmt::format("{:.1f} s", stretches[i].begin_s), std::move(cells[i])));
  }
  return sheet.place({{"id", id}, {"series", series}, {"rows", std::move(rows)}},
                     {{"kind", "rates"},
                      {"is_latency", is_latency},
                      {"edges", edges_of(stretches)},
                      {"series", series},
                      {"axis", is_latency ? "latency" : "attempts per second"},
                      {"marks", json::array()}});
}

json timeline_data(const std::vector<stretch>& timeline, chart_sheet& sheet) {
  const std::vector<stretch> shown = joined(timeline, most_live_stretches);
  json data;
  data["rates"] =
      live_chart("live-rates", false,
                 {{"granted", [](const stretch& s) { return s.per_second(s.granted()); }},
                  {"committed", [](const stretch& s) { return s.per_second(s.committed); }},
                  {"offered", [](const stretch& s) { return s.per_second(s.scheduled); }},
                  {"not granted", [](const stretch& s) { return s.per_second(s.not_granted()); }},
                  {"dropped", [](const stretch& s) { return s.per_second(s.dropped); }}},
                 shown, sheet);
  data["latency"] = live_chart("live-latency", true,
                               {{"p50", [](const stretch& s) { return s.p50_ns; }},
                                {"p99", [](const stretch& s) { return s.p99_ns; }}},
                               shown, sheet);
  data["is_joined"] = timeline.size() > most_live_stretches;
  return data;
}

}  // namespace

void growing_timeline::read_more() {
  if (folder_.empty()) return;
  std::ifstream file(folder_ / "timeline.jsonl.part", std::ios::binary);
  if (!file) file.open(folder_ / "timeline.jsonl", std::ios::binary);
  file.seekg(offset_);
  std::string complete;
  for (std::string line; std::getline(file, line) && !file.eof();) complete += line + '\n';
  offset_ += static_cast<std::streamoff>(complete.size());
  std::istringstream lines(complete);
  std::string damage;
  std::ranges::move(read_timeline(lines, damage), std::back_inserter(stretches_));
}

std::string live_page(const live_status& status, html_page so_far,
                      const std::vector<stretch>& timeline) {
  if (so_far.title.empty()) so_far.title = status.run_title;
  if (so_far.title.empty()) so_far.title = status.command;
  so_far.header = filled("live_status", {{"command", status.command},
                                         {"activity", status.activity},
                                         {"violations", status.violations},
                                         {"written_ms", status.wall_ns / 1'000'000},
                                         {"error", status.error}});
  chart_sheet sheet;
  if (!timeline.empty()) {
    json data = timeline_data(timeline, sheet);
    data["title"] = status.run_title;
    so_far.main += filled("live_timeline", data);
  }
  json scripts{{"chart_data", sheet.data()}};
  for (const auto& [name, text] : assets) scripts[std::string(name)] = text;
  if (!status.error.empty()) scripts["live_js"] = "";
  so_far.scripts = filled("scripts", scripts);
  return html_document(so_far);
}

}  // namespace lockmark::report::html
