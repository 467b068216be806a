// The load of a run and how its attempts ended: in total, for each operation and for each stage.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/strings.hpp"
#include "harness/measure/tally.hpp"
#include "harness/output/rows/caveats.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t hottest_keys_shown = 3;

// Adds a line in both styles. Scripts parse the full report, so only the summary groups digits.
void add_line(fact& to, const auto& text_with, std::size_t rank = 0) {
  to.add(text_with(digit_form::plain), text_with(digit_form::grouped), rank);
}

// The number of entries that are worse than this one.
template <class Entry>
std::size_t rank_among(const std::vector<Entry>& all, const Entry& one, auto badness) {
  return static_cast<std::size_t>(std::ranges::count_if(
      all, [&](const Entry& other) { return badness(other) < badness(one); }));
}

// Older runs count an attempt without time for a retry as a timeout, however briefly it waited.
bool gave_up_early(const recorded_run& run) {
  const stored::number& longest_ns = run.fairness.longest_wait_ns;
  return run.counts.tries == run.counts.attempts && longest_ns &&
         2 * *longest_ns < static_cast<double>(run.run.wait_ns);
}

// The words that follow a count of run.json's `counts`. Empty if the count is not listed.
std::string_view counter_text(std::string_view name, const recorded_run& run) {
  if (name == "refused_deadline" && gave_up_early(run)) return "refused with no time to retry";
  const auto found = std::ranges::find(run::counter_table, name, &run::counter_info::name);
  return found == run::counter_table.end() ? "" : found->phrase;
}

std::string success_text(const recorded_run& run, const row& r, digit_form d) {
  if (r.samples() == 0) return "no attempts";
  std::vector<std::string> others;
  stored::for_each_field(run.counts, [&](std::string_view name, std::uint64_t n) {
    const std::string_view text = n == 0 ? "" : counter_text(name, run);
    if (!text.empty()) others.push_back(fmt::format("{} {}", count_text(n, d), text));
  });
  if (const std::uint64_t late = run.late_grants.count.value_or(0); late > 0) {
    others.push_back(fmt::format("{} granted up to {} after the timeout", count_text(late, d),
                                 time_text(run.late_grants.max_overrun_ns)));
  }
  const std::uint64_t dropped = run.earlier.success_omits_dropped ? 0 : run.counts.dropped;
  return fmt::format("{} of {} attempts{}{}", shown_share(run.success_rate),
                     count_text(r.samples() + dropped, d), others.empty() ? "" : "; ",
                     joined(others));
}

std::string tps_text(const recorded_run& run, const row& r, digit_form d) {
  const std::optional<double> tps = r["tps"].value;
  if (!tps) return "-";
  const std::string rate = (r.is_bound(known_figure("tps")) ? ">= " : "") + rate_text(*tps, d);
  if (!r.writes()) return fmt::format("{} grants/s over {:.2f} s", rate, run.run.window_s);
  return fmt::format("{} commits/s over {:.2f} s{}", rate, run.writes.selling_s,
                     r["sold_out"].value > 0 ? ", until the last sale" : "");
}

std::string percentile_text(const stored::time& value, bool refused) {
  return refused ? time_text(time_value{.refused = true}) : time_text(value);
}

std::string offered_text(const stored::stage& s, digit_form d) {
  if (s.to_clients) {
    const std::string from = count_text(s.from_clients.value_or(0), d) + " to ";
    return fmt::format("{}{} client{}", s.from_clients == s.to_clients ? "" : from,
                       count_text(*s.to_clients, d), s.to_clients == 1U ? "" : "s");
  }
  return (s.from_per_s == s.to_per_s ? "" : rate_text(s.from_per_s, d) + " to ") +
         rate_text(s.to_per_s, d) + "/s";
}

std::string stage_note(const stored::stage& s, digit_form d) {
  std::vector<std::string> notes;
  if (s.dropped > 0) notes.push_back(count_text(s.dropped, d) + " dropped");
  if (s.follows_spike) {
    notes.push_back(!s.recovery_ns       ? "did not recover from the spike"
                    : s.recovery_ns == 0 ? "recovered from the spike at once"
                                         : fmt::format("recovered from the spike after {:.1f} s",
                                                       *s.recovery_ns / 1e9));
  }
  if ((s.response_p50_refused || s.response_p99_refused) && s.granted_p50_ns)
    notes.push_back("p50 of the grants " + time_text(s.granted_p50_ns));
  return joined(notes, {}, "; ");
}

struct stage_cells {
  stage_cells(const stored::stage& s, digit_form d)
      : period(fmt::format("{:.1f} to {:.1f} s", s.at_s, s.at_s + s.length_s)),
        offered(offered_text(s, d)),
        granted(s.tps ? rate_text(*s.tps, d) + "/s" : "-"),
        success(shown_share(s.success_rate)),
        p50(percentile_text(s.response_p50_ns, s.response_p50_refused)),
        p99(percentile_text(s.response_p99_ns, s.response_p99_refused)),
        note(stage_note(s, d)) {}

  std::string period, offered, granted, success, p50, p99, note;
};

std::string stage_text(const stored::stage& s, bool writes, digit_form d) {
  const stage_cells c(s, d);
  return fmt::format("{}: {}{}, {} {}, success {}, {} {}, {} {}{}{}", c.period,
                     s.to_clients ? "" : "offered ", c.offered, writes ? "committed" : "granted",
                     c.granted, c.success, acquire_label("p50", writes), c.p50,
                     acquire_label("p99", writes), c.p99, c.note.empty() ? "" : "; ", c.note);
}

auto stage_badness(const stored::stage& s) {
  return std::tuple(!s.follows_spike || s.recovery_ns, s.success_rate.value_or(1),
                    -s.response_p99_ns.value_or(time_value{}).ns);
}

std::string reading_text(const char* metric, const reading& r) {
  return cell_text(known_figure(metric), r);
}

bool needs_p50_of_grants(const operation_row& o) {
  return o.p50.refused && o.granted_p50.value;
}

std::string operation_row_text(const operation_row& o, bool writes, digit_form d) {
  const auto attempts = static_cast<std::uint64_t>(o.samples.value.value_or(0));
  std::string text =
      fmt::format("{}: {} of {} {}", o.name, reading_text("success_rate", o.success_rate),
                  count_text(attempts, d), writes ? "succeeded" : "granted");
  for (const auto& [name, value] : {std::pair("p50", o.p50), {"p99", o.p99}}) {
    if (value.value)
      text += fmt::format(", {} {}", acquire_label(name, writes), reading_text(name, value));
  }
  if (needs_p50_of_grants(o)) text += "; p50 of the grants " + reading_text("p50", o.granted_p50);
  return text;
}

auto operation_badness(const operation_row& o) {
  return std::pair(o.success_rate.value.value_or(0), -o.p99.value.value_or(0));
}

std::string writes_text(const stored::writes_section& w, digit_form d) {
  std::vector<std::string> parts;
  stored::for_each_field(w.counts, [&](std::string_view name, const auto& n) {
    if (n == 0 && !parts.empty()) return;
    parts.push_back(fmt::format("{} {}", count_text(n.value_or(0), d), name));
    std::ranges::replace(parts.back(), '_', ' ');
  });
  std::string text = joined(parts);
  if (w.lost_updates) {
    text += fmt::format("; {} of all {} row updates lost", count_text(*w.lost_updates, d),
                        count_text(std::max(w.stored_updates, w.acknowledged_updates), d));
  }
  if (w.overwritten_in_doubt > 0) {
    text += fmt::format(", and {} overwritten while commits were in doubt",
                        count_text(w.overwritten_in_doubt, d));
  }
  if (w.oversold) text += fmt::format(", {} oversold", count_text(*w.oversold, d));
  // The verdict has the causes of all other losses.
  if (w.control && w.causes) {
    for (const std::string& cause : *w.causes)
      text += "; cause: " + text_of(restored_message("loss_" + cause, {}));
  }
  if (w.protection) return text + "; " + text_of(*w.protection);
  for (const auto& conflict : w.conflicts)
    text += fmt::format("; {} x {}", count_text(conflict.count, d), conflict.text);
  return text;
}

std::string operation_text(const stored::run_record& run) {
  std::vector<std::string> parts;
  for (const char* name : {"p50", "p99"}) {
    const figure& f = known_figure(fmt::format("operation_{}", name));
    const bool is_bound = !run.verdict.bound.empty() && affected_metrics_of(run).includes(f);
    parts.push_back(fmt::format("{} {}", name, cell_text(f, read_figure(f, run), is_bound)));
  }
  return joined(parts) + operation_parts(run);
}

std::string burst_text(const stored::burst_section& b, digit_form d) {
  return fmt::format(
      "{} request{} {}; {}", count_text(b.requests, d), b.requests == 1 ? "" : "s",
      b.per_s ? "at " + rate_text(*b.per_s, d) + "/s" : "at once",
      b.length_ns ? "the last one ended after " + time_text(b.length_ns) : "not all of them ended");
}

std::string network_text(const stored::run_record& run) {
  const std::int64_t jitter_ns = run.run.rtt_jitter_ns;
  return fmt::format("lockmark's proxies added {}{} to each round trip and used {} of a core",
                     duration_text(run.run.rtt_ns),
                     jitter_ns > 0 ? " plus up to " + duration_text(jitter_ns) + " of jitter" : "",
                     shown_share(run.harness.proxies_share));
}

std::string trace_text(const stored::trace_section& trace, digit_form d) {
  return fmt::format(
      "{} requests over {:.1f} s from {}{}", count_text(trace.rows, d), trace.span_s, trace.file,
      trace.speed > 0 ? ", replayed at " + shown(trace.speed.value_or(1)) + "x" : "");
}

// The columns of a table of operations or stages.
std::vector<sheet_column> result_columns(const char* key, const char* load, bool writes) {
  return {{"", key, false},
          {"", load},
          {"", "TPS"},
          {"", "success rate"},
          {"", acquire_label("p50", writes)},
          {"", acquire_label("p99", writes)}};
}

sheet_table operations_table(const row& r) {
  sheet_table table{"", result_columns("operation", "attempts", r.writes())};
  for (const operation_row& o : r.operations) {
    std::string p50 = reading_text("p50", o.p50);
    if (needs_p50_of_grants(o)) p50 += " (grants: " + reading_text("p50", o.granted_p50) + ")";
    table.rows.push_back({{o.name},
                          {reading_text("samples", o.samples)},
                          {o.tps.value ? reading_text("tps", o.tps) + "/s" : "-"},
                          {reading_text("success_rate", o.success_rate)},
                          {p50},
                          {reading_text("p99", o.p99)}});
  }
  return table;
}

sheet_table stages_table(const stored::run_record& run) {
  sheet_table table{"", result_columns("stage", "offered", run.has_writes())};
  table.columns.push_back({"", "note", false});
  for (const stored::stage& s : run.stages) {
    const stage_cells c(s, digit_form::grouped);
    table.rows.push_back(
        {{c.period}, {c.offered}, {c.granted}, {c.success}, {c.p50}, {c.p99}, {c.note}});
  }
  table.notes.emplace_back("An attempt belongs to the stage in which it was scheduled.");
  return table;
}

}  // namespace

std::string operation_parts(const stored::run_record& run) {
  const stored::writes_section& w = run.writes;
  std::string text;
  if (w.write_p50_ns) text += ", write p50 " + time_text(w.write_p50_ns);
  if (w.pool_wait_mean_ns && w.pool_wait_mean_ns->ns > 0)
    text += ", " + time_text(w.pool_wait_mean_ns) + " on average for a database connection";
  if (w.retries_per_attempt && *w.retries_per_attempt > 0)
    text += fmt::format(", {:.2f} retries each", *w.retries_per_attempt);
  return text;
}

void add_load_facts(const recorded_run& run, const row& r, run_facts& to) {
  const bool writes = run.has_writes();
  if (!run.run.reimplements.empty())
    to.lock = text_of(msg<"run_reimplemented">(run.run.reimplements));
  if (run.run.rtt_ns > 0) to.network = network_text(run);
  if (run.standby) to.takeover = run.standby->text;
  if (const auto& burst = run.burst)
    add_line(to.burst, [&](digit_form d) { return burst_text(*burst, d); });
  add_line(to.success, [&](digit_form d) { return success_text(run, r, d); });
  add_line(to.rate, [&](digit_form d) { return tps_text(run, r, d); });
  if (writes) {
    add_line(to.writes, [&](digit_form d) { return writes_text(run.writes, d); });
    to.operation = operation_text(run);
    to.rows = "on " + run.writes.target +
              (run.writes.has_lock ? " (resource.write: " + run.writes.mode + ")" : "");
  }
  for (const operation_row& o : r.operations) {
    const auto text = [&](digit_form d) { return operation_row_text(o, writes, d); };
    add_line(to.operations, text, rank_among(r.operations, o, operation_badness));
  }
  for (const stored::stage& s : run.stages) {
    const auto text = [&](digit_form d) { return stage_text(s, writes, d); };
    add_line(to.stages, text, rank_among(run.stages, s, stage_badness));
  }
  if (!run.trace) return;
  std::string trace = trace_text(*run.trace, digit_form::plain) + "; hottest keys:";
  for (const stored::hot_key& key : run.trace->hottest_keys | std::views::take(hottest_keys_shown))
    trace += fmt::format(" {} ({})", key.name, shown_share(key.share));
  to.trace = trace;
}

void add_load_tables(const stored::run_record& run, const row& r, sheet& to) {
  if (!r.operations.empty())
    to.add_section("Operations", false, medium::html).add_table(operations_table(r));
  if (!run.stages.empty())
    to.add_section("Stages", false, medium::html).add_table(stages_table(run));
  if (!run.trace) return;
  sheet_table keys{"", {{"", "hottest keys", false}, {"", "requests"}, {"", "share"}}};
  for (const stored::hot_key& key : run.trace->hottest_keys)
    keys.rows.push_back({{key.name}, {with_separators(key.requests)}, {shown_share(key.share)}});
  sheet_section& section = to.add_section("Trace", false, medium::html);
  section.add({trace_text(*run.trace, digit_form::grouped) + "."});
  section.add_table(std::move(keys));
}

}  // namespace lockmark::report
