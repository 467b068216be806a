// The facts of a run that its summary shows, and their priorities.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <future>
#include <utility>

#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/stats/hlog.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t summary_indent = 2;
constexpr std::size_t summary_label_width = 14;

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

std::string headline_latencies(const row& r) {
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

// Groups the digits in the count of violations.
verdicts::verdict verdict_for_people(const row& r) {
  verdicts::ledger all;
  for (verdicts::obligation o : r.obligations.all()) {
    if (o.of == verdicts::kind::exclusion) o.why = with_grouped_digits(std::move(o.why));
    all.record(std::move(o));
  }
  return verdicts::conclude(std::move(all));
}

class run_summary {
 public:
  run_summary(const recorded_run& run, const row& r, const run_facts& facts, sheet_section& to)
      : run_(run), row_(r), facts_(facts), verdict_(verdict_for_people(r)), to_(to) {}

  void fill(const std::filesystem::path& folder) {
    add("lock", facts_.lock);
    if (lost_its_server(run_)) {
      // The causes, the errors and the blocked keys all follow from the loss.
      const bool has_attempts = row_.samples() > 0;
      if (has_attempts) add_timings(folder);
      add("measurement",
          shaded(has_attempts ? "INCOMPLETE: these results include the time without a server"
                              : "INCOMPLETE",
                 tone::doubtful));
      add_safety();
      add("hang", facts_.hang);
      if (has_notable_log(run_)) add("logged", facts_.logged);
    } else if (!has_failed_probe(run_)) {
      add_timings(folder);
      add_causes();
      add_safety();
      add("progress", facts_.progress);
      add("errors", facts_.errors);
      add("preflight", facts_.preflight);
      add_measurement();
      if (run_.client && !run_.client->gaps.empty()) add("client", facts_.client);
      add_limits();
    }
    fact result = facts_.result;
    result.lines.front().content.brief = answer();
    add("result", std::move(result), priority::essential);
  }

 private:
  static fact shaded(std::string text, tone shade) {
    fact f = std::move(text);
    f.shade = shade;
    return f;
  }

  void add(const char* label, fact f, priority level = priority::shortened) {
    if (f.lines.empty()) return;
    for (list_item& line : f.lines) {
      line.content.shade = f.shade;
      line.content.indent = summary_indent;
      line.content.label_width = summary_label_width;
    }
    f.lines.front().content.label = label;
    to_.add_list({std::move(f.lines)}, {.covers = f.covers, .level = level});
  }

  // The log is read only if the summary is shown, and then only once.
  void add_histogram(const std::filesystem::path& folder) {
    const auto draw = [responses =
                           std::async(std::launch::deferred, granted_responses, folder).share()](
                          std::size_t width, const style&) {
      const std::string line = histogram_text(responses.get(), width);
      return line.empty() ? std::vector<std::string>{} : std::vector{line};
    };
    to_.add_figure({.draw = draw, .indent = summary_indent + summary_label_width},
                   {.level = priority::optional});
  }

  void add_timings(const std::filesystem::path& folder) {
    // A standby job makes one long attempt for each client.
    if (!facts_.takeover.lines.empty()) return add("takeover", facts_.takeover);
    add("burst", facts_.burst);
    add("TPS", facts_.rate);
    add("success rate", facts_.success);
    add("latency", headline_latencies(row_));
    if (needs_grants_text(row_)) add("grants only", grants_text(row_, "   "));
    if (row_.writes()) {
      add("operation", "includes lock wait p50 " + row_.cell("p50") + operation_parts(run_));
    } else if (!folder.empty()) {
      add_histogram(folder);
    }
    add("writes", facts_.writes);
    add("operations", facts_.operations);
    add("stages", facts_.stages);
    add("wait", facts_.wait, priority::optional);
    if (run_.server_cpu.busiest_node_ns_per_cycle)
      add("server CPU", facts_.server_cpu, priority::optional);
  }

  void add_causes() {
    // A run that broke off may not have reached its load, so more clients are no advice.
    if (row_.complete || run_.verdict.bottleneck.kind != "clients")
      add("bottleneck", facts_.bottleneck);
    add("deadlock", facts_.deadlock);
    add("hang", facts_.hang);
    add("slow tail", facts_.slow_tail);
    add("server", facts_.server);
    add("requests", facts_.requests, priority::optional);
    if (needs_commands(run_)) add("commands", facts_.commands, priority::optional);
    if (has_notable_log(run_)) add("logged", facts_.logged);
  }

  // Whether the result says all that the fact about exclusion would.
  bool result_states_exclusion() const {
    if (has_failed_probe(run_)) return true;
    if (run_.violations() > 0) return !row_.stuck() && !run_.verdict.cause;
    if (row_.stuck()) return is_decided_by(verdicts::kind::progress);
    const std::optional<verdicts::obligation> main = verdict_.main_fact();
    return row_.untested && (is_decided_by(verdicts::kind::exclusion) ||
                             (main && main->of == verdicts::kind::exclusion && !main->is_note()));
  }

  void add_safety() {
    if (!result_states_exclusion()) add("exclusion", facts_.verdict);
    add("checked", facts_.checked);
    if (!run_.safety.examples.empty()) {
      const stored::violation& v = run_.safety.examples.front();
      const std::string text = fmt::format(
          "key {} had two holders for {}{}: {} and {}", v.key, duration_text(v.overlap_ns),
          v.certain ? "" : ", within the clock error", v.first.who, v.second.who);
      add("violation", shaded(text, tone::bad));
    }
    add("fault", facts_.fault);
    add("meanwhile", facts_.meanwhile);
  }

  // The full report has the statistics about the load generator and its host.
  void add_measurement() {
    fact measurement = facts_.figures;
    measurement.lines.resize(has_met_limits_despite_noise() ? 0 : 1);
    for (const message& reason : facts_.figure_reasons) {
      const bool is_summarized = (row_.valid || row_.only_noise) && is_noise(reason.type());
      const std::string text = text_of(reason);
      if (!is_summarized && !reason.is(finding_type::idle_key) && text != verdict_.reason())
        measurement.add("- " + text);
    }
    add("measurement", std::move(measurement));
  }

  // Lists the limits that the result does not name, the worst first.
  void add_limits() {
    auto limits = row_.obligations.only({verdicts::kind::limit}).all();
    std::ranges::stable_sort(limits, {}, verdicts::grade_of);
    fact others;
    for (const verdicts::obligation& limit : limits) {
      if (is_decided_by(limit.of) && limit.subject == verdict_.findings().front().subject) continue;
      const char* const word = limit.is == verdicts::state::refuted   ? "FAILED: "
                               : limit.is == verdicts::state::unknown ? "UNDECIDED: "
                                                                      : "";
      others.add(word + verdicts::sentence_of(limit));
    }
    add("limits", std::move(others));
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
    return is_decided_by(verdicts::kind::limit) ? verdict_.headline() : verdict_.answer();
  }

  const recorded_run& run_;
  const row& row_;
  const run_facts& facts_;
  const verdicts::verdict verdict_;
  sheet_section& to_;
};

}  // namespace

void add_summary(const recorded_run& run, const row& r, const run_facts& facts,
                 const std::filesystem::path& folder, sheet_section& to) {
  run_summary(run, r, facts, to).fill(folder);
}

}  // namespace lockmark::report
