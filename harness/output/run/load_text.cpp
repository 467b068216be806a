#include "harness/output/run/load_text.hpp"

#include <fmt/format.h>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/rows/caveats.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/run_numbers.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t hottest_keys_shown = 3;

std::string percentile_text(const stored::time& value, bool refused) {
  return refused ? time_text(time_value{.refused = true}) : time_text(value);
}

std::string offered_text(const stored::stage& s) {
  if (s.to_clients) {
    return (s.from_clients == s.to_clients ? ""
                                           : fmt::format("{} to ", s.from_clients.value_or(0))) +
           counted(*s.to_clients, "client");
  }
  return (s.from_per_s == s.to_per_s ? "" : rate_text(s.from_per_s) + " to ") +
         rate_text(s.to_per_s) + "/s";
}

std::string stage_note(const stored::stage& s) {
  std::vector<std::string> notes;
  if (s.dropped > 0) notes.push_back(fmt::format("{} dropped", s.dropped));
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

json stage_data(const stored::stage& s, bool writes) {
  const std::string period = fmt::format("{:.1f} to {:.1f} s", s.at_s, s.at_s + s.length_s);
  const std::string offered = offered_text(s), note = stage_note(s);
  const std::string granted = s.tps ? rate_text(*s.tps) + "/s" : "-";
  const std::string success = shown_share(s.success_rate);
  const std::string p50 = percentile_text(s.response_p50_ns, s.response_p50_refused);
  const std::string p99 = percentile_text(s.response_p99_ns, s.response_p99_refused);
  const std::string text = fmt::format(
      "{}: {}{}, {} {}, success {}, {} {}, {} {}{}{}", period, s.to_clients ? "" : "offered ",
      offered, writes ? "committed" : "granted", granted, success, acquire_label("p50", writes),
      p50, acquire_label("p99", writes), p99, note.empty() ? "" : "; ", note);
  return {{"period", period},   {"offered", offered},
          {"granted", granted}, {"success", success},
          {"p50", p50},         {"p99", p99},
          {"note", note},       {"text", with_plain_numbers(text)}};
}

json operation_data(const operation_row& o, bool writes) {
  const auto cell = [](const char* figure, const reading& r) {
    return cell_text(known_figure(figure), r);
  };
  json data{{"name", o.name},
            {"attempts", cell("samples", o.samples)},
            {"success", cell("success_rate", o.success_rate)},
            {"granted", o.tps.value ? cell("tps", o.tps) + "/s" : "-"},
            {"p50", cell("p50", o.p50)},
            {"p99", cell("p99", o.p99)}};
  std::string text =
      fmt::format("{}: {} of {} {}", o.name, cell("success_rate", o.success_rate),
                  with_plain_numbers(cell("samples", o.samples)), writes ? "succeeded" : "granted");
  if (o.p50.value) text += fmt::format(", {} {}", acquire_label("p50", writes), cell("p50", o.p50));
  if (o.p99.value) text += fmt::format(", {} {}", acquire_label("p99", writes), cell("p99", o.p99));
  if (o.p50.refused && o.granted_p50.value) {
    const std::string of_grants = cell("p50", o.granted_p50);
    text += "; p50 of the grants " + of_grants;
    data["p50"] = fmt::format("{} (grants: {})", cell("p50", o.p50), of_grants);
  }
  data["text"] = text;
  return data;
}

std::string writes_text(const stored::writes_section& w) {
  std::vector<std::string> parts;
  stored::for_each_field(w.counts, [&parts](std::string_view name, const auto& n) {
    if (n == 0 && !parts.empty()) return;
    std::ranges::replace(parts.emplace_back(fmt::format("{} {}", n.value_or(0), name)), '_', ' ');
  });
  std::string text = joined(parts);
  if (w.lost_updates) {
    text += fmt::format("; {} of all {} row updates lost", *w.lost_updates,
                        std::max(w.stored_updates, w.acknowledged_updates));
  }
  if (w.overwritten_in_doubt > 0)
    text += fmt::format(", and {} overwritten while commits were in doubt", w.overwritten_in_doubt);
  if (w.oversold) text += fmt::format(", {} oversold", *w.oversold);
  // The verdict has the causes of all other losses.
  if (w.control && w.causes) {
    for (const std::string& cause : *w.causes)
      text += "; cause: " + text_of(restored_message("loss_" + cause, {}));
  }
  if (w.protection) return text + "; " + text_of(*w.protection);
  for (const auto& conflict : w.conflicts)
    text += fmt::format("; {} x {}", conflict.count, conflict.text);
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

std::string burst_text(const stored::burst_section& b) {
  return fmt::format(
      "{} {}; {}", counted(b.requests, "request"),
      b.per_s ? "at " + rate_text(*b.per_s) + "/s" : "at once",
      b.length_ns ? "the last one ended after " + time_text(b.length_ns) : "not all of them ended");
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

json load_data(const recorded_run& run) {
  const bool writes = run.has_writes();
  json operations = json::array(), stages = json::array();
  for (const operation_row& o : operation_rows(run))
    operations.push_back(operation_data(o, writes));
  for (const stored::stage& s : run.stages) stages.push_back(stage_data(s, writes));
  for (json* lines : {&operations, &stages}) {
    if (!lines->empty()) lines->front()["first"] = true;
  }
  std::vector<stored::hot_key> hottest;
  if (run.trace) hottest = run.trace->hottest_keys;
  hottest.resize(std::min(hottest.size(), hottest_keys_shown));
  const std::string& library = run.run.reimplements;
  return {{"reimplementation", library.empty() ? "" : text_of(msg<"run_reimplemented">(library))},
          {"limited_by", run.verdict.bottleneck.text},
          {"also_limited_by", run.verdict.bottleneck.second.text},
          {"slow_tail", run.verdict.bottleneck.tail.text},
          {"server_costs", run.server.costs},
          {"replayed", stored::member_of(run.content(), "trace")},
          {"hottest", stored::encode(hottest)},
          {"stage_lines", std::move(stages)},
          {"operation_lines", std::move(operations)},
          {"burst_text", run.burst ? burst_text(*run.burst) : ""},
          {"writes_text", writes ? writes_text(run.writes) : ""},
          {"operation_text", writes ? operation_text(run) : ""},
          {"takeover_text", run.standby ? run.standby->text : ""},
          {"deadlock_text", run.deadlocks ? run.deadlocks->text : ""},
          {"pool_wait",
           run.durations.pool_wait.count > 0 ? stored::encode(run.durations.pool_wait) : json()}};
}

}  // namespace lockmark::report
