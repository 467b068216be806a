#include "harness/output/html/subject.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "harness/base/input_file.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report::html {
namespace {

namespace fs = std::filesystem;

// A file of the folder, or a killed run's file under its temporary name.
std::ifstream open_in(const fs::path& folder, const std::string& name) {
  std::error_code unknown;
  const fs::path file = folder / (fs::exists(folder / name, unknown) ? name : name + ".part");
  check_text_log(file);
  return std::ifstream(file, std::ios::binary);
}

// Without a timeline: stretches of equal length, with nothing but their times.
std::vector<double> even_edges(double window_s, std::size_t stretches) {
  std::vector<double> edges;
  if (!(window_s > 0)) return edges;
  for (std::size_t i = 0; i <= stretches; ++i) {
    edges.push_back(window_s * static_cast<double>(i) / static_cast<double>(stretches));
  }
  return edges;
}

// Response or service of all attempts: from the log, else the few quantiles of run.json.
curve acquire_curve(const subject& s, const stored::latencies& all, const char* name,
                    const stats::histogram& granted) {
  const bool bound = s.in_table.bound && s.in_table.affected.includes_quantile(0.5);
  curve summary = curve_of_summary(name, all.quantiles, bound);
  if (granted.empty()) return summary;
  curve whole = curve_of(name, {granted, s.not_granted()}, bound);
  // The log has no times of failed attempts.
  for (auto& [q, text] : whole.shown) {
    if (s.not_granted() > 0 && summary.shown.contains(q)) text = summary.shown.at(q);
  }
  return whole;
}

// The histograms are large and end here: a page may have hundreds of runs.
void keep(latency found, subject& s) {
  s.response = acquire_curve(s, s.run.quantiles.response, "latency", found.response);
  s.service = acquire_curve(s, s.run.quantiles.service, "service time", found.service);
  s.timer_lag = curve_of("load generator timer lag", {found.timer_lag}, false);
  s.moments = std::move(found.moments);
}

void read_timeline_of(const fs::path& folder, std::size_t stretches, subject& s) {
  std::string damage;
  std::ifstream timeline = open_in(folder, "timeline.jsonl");
  if (timeline) s.stretches = joined(read_timeline(timeline, damage), stretches);
  if (!timeline.is_open())
    s.notes.push_back("timeline.jsonl is missing, so TPS over time is not shown.");
  if (!damage.empty()) s.notes.push_back(fmt::format("timeline.jsonl is damaged: {}.", damage));
  s.edges_s = edges_of(s.stretches);
  if (s.edges_s.empty()) s.edges_s = even_edges(s.run.run.window_s, stretches);
}

void read_latency_of(const fs::path& folder, subject& s) {
  std::ifstream log = open_in(folder, "latency.hlog");
  std::string damage;
  latency found;
  if (log) {
    found = read_latency(log, s.edges_s, damage);
  } else {
    s.notes.push_back("latency.hlog is missing, so only the percentiles in run.json are shown.");
  }
  keep(std::move(found), s);
  if (!damage.empty()) {
    s.notes.push_back(fmt::format("latency.hlog is damaged and was only partly read: {}.", damage));
  }
}

// As lockmark prints it: two levels, a line each.
std::vector<std::string> settings_in(const fs::path& folder) {
  std::vector<std::string> all;
  check_input_size(folder / "job.yaml", max_config_bytes);
  std::ifstream job = open_in(folder, "job.yaml");
  std::string above;
  for (std::string line; std::getline(job, line);) {
    if (line.ends_with(':')) {
      above = line.substr(0, line.size() - 1) + '.';
    } else if (line.starts_with("  ")) {
      all.push_back(above + line.substr(2));
    } else if (!line.starts_with("seed: ")) {
      all.push_back(line);
    }
  }
  return all;
}

std::string plain_name(const row& r) {
  return name_of_lock(r) + (r.topology.empty() ? "" : " on " + r.topology);
}

// Runs that would be named alike, and how many of them have each setting.
struct namesakes {
  std::size_t runs = 0;  // whose settings are known
  std::map<std::string, std::size_t> with;
};
using all_namesakes = std::map<std::pair<std::string, std::string>, namesakes>;

std::pair<std::string, std::string> scenario_and_name(const subject& s) {
  return {s.in_table.scenario, plain_name(s.in_table)};
}

all_namesakes namesakes_among(const std::vector<subject>& subjects) {
  all_namesakes all;
  for (const subject& s : subjects) {
    if (s.settings.empty()) continue;
    namesakes& alike = all[scenario_and_name(s)];
    ++alike.runs;
    for (const auto& setting : std::set(s.settings.begin(), s.settings.end())) {
      ++alike.with[setting];
    }
  }
  return all;
}

// ", holder: careful": what not all of its namesakes have set; if that is short.
std::string differing_settings(const subject& s, const all_namesakes& all) {
  if (s.settings.empty()) return "";
  const namesakes& alike = all.at(scenario_and_name(s));
  std::string text;
  int count = 0;
  for (const std::string& setting : s.settings) {
    const bool is_said = setting.starts_with("options.") || setting.starts_with("faults.");
    if (is_said || alike.with.at(setting) == alike.runs) continue;
    text += ", " + setting;
    ++count;
  }
  return count <= 3 ? text : "";
}

// Longer and longer additions to the plain name, until no other run of the page has the same.
std::vector<std::string> qualifiers_of(const subject& s, const all_namesakes& all) {
  const row& r = s.in_table;
  const std::string options = options_text(r);
  const std::string settings = options + differing_settings(s, all);
  const std::string folder = settings + ", " + r.run;
  return {"", options, settings, folder, fmt::format("{} ({})", folder, s.id)};
}

}  // namespace

std::int64_t subject::not_granted() const {
  if (in_table.samples() > 0) {
    return static_cast<std::int64_t>(run.quantiles.response.not_granted);
  }
  std::uint64_t sum = 0;
  for (const stretch& s : stretches) sum += s.not_granted();
  return static_cast<std::int64_t>(sum);
}

subject read_subject(const fs::path& path, std::size_t stretches) {
  subject s;
  s.run = read_run(path);
  s.in_table = row_of(s.run);
  const fs::path folder = fs::is_directory(path) ? path : path.parent_path();
  s.settings = settings_in(folder);
  read_timeline_of(folder, stretches, s);
  read_latency_of(folder, s);
  return s;
}

void name_apart(std::vector<subject>& subjects) {
  using place = std::tuple<std::string, std::size_t, std::string>;  // scenario, how long, name
  std::vector<row> rows;
  for (const subject& s : subjects) rows.push_back(s.in_table);
  rows = named(std::move(rows));
  for (std::size_t i = 0; i < subjects.size(); ++i)
    subjects[i].in_table.shown_name = rows[i].shown_name;
  const all_namesakes all = namesakes_among(subjects);
  std::map<place, int> times;
  std::vector<std::vector<std::string>> qualifiers;
  const auto uses = [&](std::size_t i, std::size_t n) -> int& {
    const row& r = subjects[i].in_table;
    return times[{r.scenario, n, plain_name(r) + qualifiers[i][n]}];
  };
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    subjects[i].id = fmt::format("r{}", i);
    qualifiers.push_back(qualifiers_of(subjects[i], all));
    for (std::size_t n = 0; n < qualifiers[i].size(); ++n) ++uses(i, n);
  }
  for (std::size_t i = 0; i < subjects.size(); ++i) {
    subject& s = subjects[i];
    std::size_t n = 0;
    while (n + 1 < qualifiers[i].size() && uses(i, n) > 1) ++n;
    s.qualifier = qualifiers[i][n];
    s.label = plain_name(s.in_table) + s.qualifier;
  }
}

std::string verdict_of(const subject& s) {
  constexpr std::array names{"held", "untested", "unknown", "stuck", "broken"};
  return names.at(static_cast<std::size_t>(s.in_table.lock_state()));
}

std::string held_word(const subject& s) {
  return std::string(name_of(s.in_table.lock_state()));
}

json banner_of(const verdicts::verdict& v) {
  const verdicts::lock_state lock = verdicts::lock_state_of(v.obligations());
  const bool has_lock_failed = lock >= verdicts::lock_state::stuck;
  json banner{{"class", box_class(tone_of(v))}, {"limits", limit_lines(v)}};
  if (v.is_green()) banner["class"] = "held";
  if (has_lock_failed) banner["class"] = lock == verdicts::lock_state::stuck ? "stuck" : "broken";
  banner["is_about_lock"] = v.is_green() || has_lock_failed;
  banner["word"] = v.word();
  banner["explanation"] = v.explanation();
  return banner;
}

std::string figures_word(const subject& s) {
  if (!s.in_table.complete) return "incomplete";
  if (!s.in_table.valid) return "INVALID";
  return s.in_table.bound && s.in_table.affected.is_own_limit ? "generator-limited"
         : s.in_table.unexpected_errors                       ? "errors"
                                                              : "valid";
}

std::string state_of(const subject& s) {
  if (verdict_of(s) == "broken" || s.in_table.stuck()) return "broken";
  if (!s.in_table.valid) return "invalid";
  return s.in_table.is_bound(known_figure("tps")) ? "bound" : "";
}

}  // namespace lockmark::report::html
