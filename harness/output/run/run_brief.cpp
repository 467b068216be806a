// The short summary of a run, which selects from the lines of the full report.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <fstream>
#include <numeric>
#include <tuple>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/stats/hlog.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/load_text.hpp"
#include "harness/output/run/run_screen.hpp"
#include "harness/output/run/run_text.hpp"
#include "harness/output/run/server_cpu_text.hpp"
#include "harness/output/run/what_if_text.hpp"
#include "harness/output/text/run_numbers.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {
namespace {

// Leaves room for the address of the live report and the path of the final one.
constexpr std::size_t brief_height = 20;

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
    const std::string_view metric = r.headline(name);
    if (r[metric].value) parts.push_back(fmt::format("{} {}", name, r.cell(metric)));
  }
  return parts.empty()
             ? "-"
             : joined(parts, {}, "   ") + (r.has_uncounted_max() ? " (outside the window)" : "");
}

// The server's counts stand in for requests that were not recorded.
bool needs_commands(const recorded_run& run) {
  return run.verdict.bottleneck.kind.starts_with("slow_") && run.waits.requests.lone.empty();
}

// Libraries log a few harmless warnings.
bool has_notable_log(const recorded_run& run) {
  constexpr std::uint64_t fewest_lines = 3;
  const std::vector<stored::counted_text>& logged = run.verdict.errors.logged;
  return !logged.empty() &&
         (logged[0].count >= fewest_lines || run.verdict.bottleneck.kind == "errors");
}

// The values of a stage or an operation, so that the worst one sorts first.
using badness = std::tuple<bool, double, double>;

badness badness_of_stage(const stored::stage& s) {
  const time_value p99 = s.response_p99_ns.value_or(time_value{});
  return {!s.follows_spike || s.recovery_ns, s.success_rate.value_or(1),
          -static_cast<double>(p99.ns)};
}

badness badness_of_operation(const operation_row& o) {
  return {true, o.success_rate.value.value_or(0), -o.p99.value.value_or(0)};
}

class brief_entries {
 public:
  explicit brief_entries(const recorded_run& run)
      : run_(run), row_(row_of(run)), verdict_(row_.verdict()), full_(run_lines(run)) {}

  std::vector<screen_entry> select(const std::string& histogram) && {
    copy("lock");
    if (lost_its_server(run_)) {
      // The causes, the errors and the blocked keys all follow from the loss.
      const bool has_attempts = row_.samples() > 0;
      if (has_attempts) add_timings(histogram);
      entries_.push_back(
          {"measurement",
           {has_attempts ? "INCOMPLETE: these results include the time without a server"
                         : "INCOMPLETE"},
           tone::doubtful});
      add_safety();
      copy("hang");
      if (has_notable_log(run_)) copy("logged");
    } else if (!has_failed_probe(run_)) {
      add_timings(histogram);
      add_causes();
      add_safety();
      for (const char* label : {"progress", "errors", "preflight"}) copy(label);
      add_measurement();
      if (run_.client && !run_.client->gaps.empty()) copy("client");
      add_limits();
    }
    entries_.push_back({"result", {answer()}, tone_of(verdict_), when_short::keep});
    return std::move(entries_);
  }

 private:
  // Adds the lines of the full report that have this label, and their continuations.
  screen_entry& copy(const std::string& label) {
    screen_entry& entry = entries_.emplace_back(screen_entry{label});
    bool is_wanted = false;
    for (const run_line& line : full_) {
      if (!line.label.empty()) is_wanted = line.label == label;
      if (line.label == label) entry.shade = line.shade;
      if (is_wanted) entry.items.push_back(line.text);
    }
    return entry;
  }

  screen_entry& copy_numbers(const std::string& label) {
    screen_entry& entry = copy(label);
    for (std::string& item : entry.items) item = with_grouped_numbers(item);
    return entry;
  }

  template <class Range, class Badness>
  void copy_list(const std::string& label, const Range& sources, Badness badness_of) {
    screen_entry& entry = copy_numbers(label);
    std::vector<badness> ranks;
    std::ranges::transform(sources, std::back_inserter(ranks), badness_of);
    if (ranks.size() != entry.items.size()) return;
    std::vector<std::size_t> order(ranks.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::stable_sort(order, {}, [&ranks](std::size_t i) { return ranks[i]; });
    for (const std::size_t i : order) entry.worst_first.push_back(entry.items[i]);
  }

  void add_timings(const std::string& histogram) {
    // A standby job makes one long attempt for each client.
    if (!copy("takeover").items.empty()) return;
    copy_numbers("burst");
    copy_numbers("rate").label = "TPS";
    copy_numbers("success").label = "success rate";
    entries_.push_back({"latency", {latency_text(row_)}});
    if (needs_grants_text(row_)) {
      entries_.push_back({"grants only", {grants_text(row_, "   ")}});
    }
    if (row_.writes()) {
      entries_.push_back(
          {"operation", {"includes lock wait p50 " + row_.cell("p50") + operation_parts(run_)}});
    } else if (!histogram.empty()) {
      entries_.push_back({"", {histogram}, tone::plain, when_short::omit});
    }
    copy_numbers("writes");
    copy_list("operations", row_.operations, badness_of_operation);
    copy_list("stages", run_.stages, badness_of_stage);
    copy("wait").may = when_short::omit;
    if (run_.server_cpu.busiest_node_ns_per_cycle)
      entries_.push_back({"server CPU", {server_cpu_text(run_)}, tone::plain, when_short::omit});
  }

  void add_causes() {
    // A run that broke off may not have reached its load, so more clients are no advice.
    if (row_.complete || run_.verdict.bottleneck.kind != "clients") copy("bottleneck");
    for (const char* label : {"deadlock", "hang", "slow tail", "server"}) copy(label);
    copy("requests").may = when_short::omit;
    if (needs_commands(run_)) copy("commands").may = when_short::omit;
    if (has_notable_log(run_)) copy("logged");
  }

  void add_safety() {
    screen_entry& exclusion = copy("verdict");
    exclusion.label = "exclusion";
    std::string& text = exclusion.items.at(0);
    text = brief_verdict_sentence(run_);
    if (answer().find(text) != std::string::npos) exclusion.items.clear();
    copy("checked");
    add_violation();
    copy("fault");
    copy("meanwhile");
  }

  void add_violation() {
    if (run_.safety.examples.empty()) return;
    const stored::violation& v = run_.safety.examples.front();
    const std::string text = fmt::format(
        "key {} had two holders for {}{}: {} and {}", v.key, duration_text(v.overlap_ns),
        v.certain ? "" : ", within the clock error", v.first.who, v.second.who);
    entries_.push_back({"violation", {text}, tone::bad});
  }

  // The full report has the statistics about the load generator and its host.
  void add_measurement() {
    screen_entry& entry = copy("figures");
    entry.label = "measurement";
    std::erase(entry.items, "- " + verdict_.reason());
    for (const message& reason : row_.reasons) {
      const bool is_summarized = (row_.valid || row_.only_noise) && is_noise(reason.type());
      if (is_summarized || reason.is(finding_type::idle_key))
        std::erase(entry.items, "- " + text_of(reason));
    }
    if (has_met_limits_despite_noise()) entry.items.erase(entry.items.begin());
  }

  // Lists the limits that the result does not name, the worst first.
  void add_limits() {
    auto limits = row_.obligations.only({verdicts::kind::limit}).all();
    std::ranges::stable_sort(limits, {}, verdicts::grade_of);
    screen_entry& entry = entries_.emplace_back(screen_entry{"limits"});
    for (const verdicts::obligation& limit : limits) {
      const std::string text = verdicts::sentence_of(limit);
      if (text == verdict_.reason()) continue;
      const char* const word = limit.is == verdicts::state::refuted   ? "FAILED: "
                               : limit.is == verdicts::state::unknown ? "UNDECIDED: "
                                                                      : "";
      entry.items.push_back(word + limit_for_people(text));
    }
  }

  bool is_decided_by(verdicts::kind kind) const {
    return !verdict_.findings().empty() && verdict_.findings().front().of == kind;
  }

  bool has_met_limits_despite_noise() const {
    return !row_.valid && is_decided_by(verdicts::kind::full_speed);
  }

  std::string answer() const {
    if (has_met_limits_despite_noise()) {
      return verdict_.word() +
             ": every limit was met, although host noise slowed the run and made its timings "
             "INVALID for comparisons";
    }
    const std::optional<verdicts::obligation> fact = verdict_.main_fact();
    if (verdict_.is_green() && !limit_lines(verdict_).empty()) {
      return verdict_.word() + ": every limit was met" +
             (fact ? ", but " + verdicts::sentence_of(*fact) : "");
    }
    if (is_decided_by(verdicts::kind::limit)) return limit_for_people(verdict_.headline());
    const bool is_count = is_decided_by(verdicts::kind::exclusion) && !has_failed_probe(run_);
    return is_count ? with_grouped_numbers(verdict_.answer()) : verdict_.answer();
  }

  const recorded_run& run_;
  const row row_;
  const verdicts::verdict verdict_;
  const std::vector<run_line> full_;
  std::vector<screen_entry> entries_;
};

}  // namespace

bool lost_its_server(const recorded_run& run) {
  return run.run.status == "server_lost";
}

bool has_failed_probe(const recorded_run& run) {
  const std::string& state = run.verdict.probe.state;
  return state == "granted_twice" || state == "never_freed";
}

std::string run_brief(const recorded_run& run, const std::filesystem::path& folder,
                      const std::string& next_command, std::size_t width, const style& look) {
  constexpr std::size_t usual_width = 80;
  const std::string histogram =
      histogram_text(granted_responses(folder), width - screen_label_width);
  const std::vector<screen_entry> entries = brief_entries(run).select(histogram);
  const std::string title = joined(terminal_lines(run_title(run), width), {}, "\n") + "\n";
  std::string next;
  if (!next_command.empty()) {
    next = joined(command_lines("Details:", next_command, width), {}, "\n") + "\n";
  }
  // A narrow terminal scrolls rather than lose more text.
  const std::size_t height = std::max(brief_height, brief_height * usual_width / width);
  const auto taken = static_cast<std::size_t>(std::ranges::count(title + next, '\n'));
  return title + screen_text(entries, width, height - std::min(taken, height / 2), look) +
         what_if_terminal(run, width, look) + next;
}

}  // namespace lockmark::report
