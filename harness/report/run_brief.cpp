// The short summary of a run, which selects from the lines of the full report.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <fstream>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/report/formats.hpp"
#include "harness/report/row.hpp"
#include "harness/report/run_text.hpp"
#include "harness/report/text.hpp"
#include "harness/stats/hlog.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t brief_label_width = 14;

// Empty if the log is missing or damaged.
stats::histogram granted_responses(const std::filesystem::path& folder) {
  stats::histogram all;
  try {
    check_text_log(folder / "latency.hlog");
    std::ifstream file(folder / "latency.hlog", std::ios::binary);
    stats::hlog_reader log(file, {""});
    while (const auto interval = log.next()) all.merge(interval->values);
  } catch (const std::exception&) {
    all.reset();
  }
  return all;
}

// "52 us ▁▂▅█▃▁ 578 ms", on a logarithmic time axis.
std::string histogram_text(const stats::histogram& responses, std::size_t width) {
  constexpr std::size_t most_bins = 32;
  constexpr std::size_t room_for_times = 18;
  if (responses.empty() || width < room_for_times + most_bins / 4) return "";
  std::vector<double> bins(std::min(most_bins, width - room_for_times));
  const auto position = [](std::int64_t ns) { return std::log1p(static_cast<double>(ns)); };
  const double low = position(responses.min_ns());
  const double range = position(responses.max_ns() + 1) - low;
  responses.for_each_bucket([&](std::int64_t lowest_ns, std::int64_t, std::int64_t count) {
    const double share = std::max(0.0, position(lowest_ns) - low) / range;
    const auto bin = static_cast<std::size_t>(share * static_cast<double>(bins.size()));
    bins[std::min(bin, bins.size() - 1)] += static_cast<double>(count);
  });
  return fmt::format("{} {} {}", duration_text(responses.min_ns()), sparkline(bins),
                     duration_text(responses.max_ns()));
}

std::string latency_text(const row& r) {
  std::vector<std::string> parts;
  for (const char* name : {"p50", "p90", "p99", "max"}) {
    if (r[name].value) parts.push_back(fmt::format("{} {}", name, r.cell(name)));
  }
  return parts.empty() ? "-" : joined(parts, {}, "   ");
}

// Copies the lines with this label and their continuations.
void copy_lines(const std::vector<run_line>& from, std::string_view label,
                std::string_view new_label, std::vector<run_line>& to) {
  bool is_wanted = false;
  for (run_line line : from) {
    if (!line.label.empty()) is_wanted = line.label == label;
    if (!is_wanted) continue;
    if (!line.label.empty()) line.label = new_label;
    to.push_back(std::move(line));
  }
}

// The details in parentheses are left to the full report.
void cut_last_line(std::vector<run_line>& lines, std::string_view label, std::string_view at) {
  if (lines.back().label != label) return;
  std::string& text = lines.back().text;
  text.erase(std::min(text.find(at), text.size()));
}

// The server's counts stand in for requests that were not recorded.
bool needs_commands(const json& content) {
  const std::string kind = shown(look(content, {"verdict", "bottleneck", "kind"}));
  return kind.starts_with("slow_") && look(content, {"waits", "requests", "lone"}).empty();
}

// Libraries log a few harmless warnings.
bool has_notable_log(const json& content) {
  constexpr std::uint64_t fewest_lines = 3;
  const json& logged = look(content, {"verdict", "errors", "logged"});
  if (!logged.is_array() || logged.empty()) return false;
  return count_of(look(logged[0], {"count"})) >= fewest_lines ||
         look(content, {"verdict", "bottleneck", "kind"}) == "errors";
}

std::vector<run_line> timing_lines(const row& r, const std::vector<run_line>& full,
                                   const std::string& histogram) {
  std::vector<run_line> lines;
  // A standby job makes one long attempt for each client.
  copy_lines(full, "takeover", "takeover", lines);
  if (!lines.empty()) return lines;
  copy_lines(full, "burst", "burst", lines);
  copy_lines(full, "rate", "throughput", lines);
  copy_lines(full, "success", "success", lines);
  lines.push_back({"latency", latency_text(r)});
  if (!histogram.empty()) lines.push_back({"", histogram});
  for (const char* label : {"operations", "stages", "wait"}) copy_lines(full, label, label, lines);
  return lines;
}

std::vector<run_line> usual_lines(const json& content, const row& r,
                                  const std::vector<run_line>& full, const std::string& histogram) {
  std::vector<run_line> lines = timing_lines(r, full, histogram);
  for (const char* label : {"bottleneck", "deadlock", "hang", "requests"}) {
    copy_lines(full, label, label, lines);
  }
  if (needs_commands(content)) copy_lines(full, "commands", "commands", lines);
  if (has_notable_log(content)) copy_lines(full, "logged", "logged", lines);
  copy_lines(full, "verdict", "exclusion", lines);
  cut_last_line(lines, "exclusion", " (violation rate");
  copy_lines(full, "checked", "checked", lines);
  for (const char* label : {"violation", "fault", "meanwhile", "progress", "errors", "preflight"}) {
    copy_lines(full, label, label, lines);
  }
  copy_lines(full, "figures", "measurement", lines);
  copy_lines(full, "client", "client", lines);
  copy_lines(full, "limits", "limits", lines);
  copy_lines(full, "setup", "setup", lines);
  return lines;
}

// The timings, the errors and the blocked keys of such a run all follow from the loss.
std::vector<run_line> lost_server_lines(const std::vector<run_line>& full) {
  std::vector<run_line> lines{{"measurement", "INCOMPLETE", tone::doubtful}};
  copy_lines(full, "verdict", "exclusion", lines);
  cut_last_line(lines, "exclusion", " (violation rate");
  for (const char* label : {"violation", "fault", "meanwhile", "hang"})
    copy_lines(full, label, label, lines);
  return lines;
}

}  // namespace

bool lost_its_server(const recorded_run& run) {
  return from_content(
      run, [](const auto& content) { return content.at("run").at("status") == "server_lost"; });
}

bool has_failed_probe(const recorded_run& run) {
  const json& state = look(run.content, {"verdict", "probe", "state"});
  return state == "granted_twice" || state == "never_freed";
}

std::string run_brief(const recorded_run& run, const std::filesystem::path& folder,
                      const std::string& next_command, std::size_t width, const style& look) {
  const row r = row_of(run);
  const std::vector<run_line> full = run_lines(run);
  const std::size_t room = width - brief_label_width;
  std::vector<run_line> lines;
  if (lost_its_server(run)) {
    lines = lost_server_lines(full);
    if (has_notable_log(run.content)) copy_lines(full, "logged", "logged", lines);
  } else if (!has_failed_probe(run)) {
    lines = usual_lines(run.content, r, full, histogram_text(granted_responses(folder), room));
  }
  copy_lines(full, "result", "result", lines);

  std::string text = joined(terminal_lines(run_title(run), width), {}, "\n") + "\n";
  for (run_line& line : lines) {
    for (const std::string& part : terminal_lines(line.text, room)) {
      text += fmt::format("  {:<{}}{}\n", line.label, brief_label_width - 2,
                          look.paint(part, line.shade));
      line.label.clear();
    }
  }
  if (next_command.empty()) return text;
  std::string label = "next";
  for (const std::string& part : command_lines("", next_command, room)) {
    text += fmt::format("  {:<{}}{}\n", std::exchange(label, ""), brief_label_width - 2, part);
  }
  return text;
}

}  // namespace lockmark::report
