// The progress and error verdicts and the changes of the cluster in run.json.
#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/json_values.hpp"

namespace lockmark::run {

json progress_section(const result& r) {
  json keys = json::array();
  for (const key_progress& k : r.progress.keys) {
    keys.push_back({{"key", k.key},
                    {"state", name_of(k.state)},
                    {"blocked_ns", k.blocked_ns},
                    {"allowed_ns", k.allowed_ns},
                    {"text", text_of(k.summary)},
                    {"message", message_json(k.summary)}});
  }
  constexpr std::array kinds{"leak", "blocked_key", "starvation", "outage"};
  json unserved = json::array();
  for (const unserved_finding& f : r.progress.unserved) {
    unserved.push_back({{"kind", kinds.at(static_cast<std::size_t>(f.what))},
                        {"key", f.key ? json(*f.key) : json()},
                        {"client", f.client ? json(*f.client) : json()},
                        {"server", text(f.server)},
                        {"from_s", to_seconds(duration{f.from_ns - r.window_start_ns})},
                        {"until_s", to_seconds(duration{f.until_ns - r.window_start_ns})},
                        {"text", text_of(f.summary)},
                        {"message", message_json(f.summary)}});
  }
  return {{"state", name_of(r.progress.state())}, {"suspect_keys", r.progress.suspects},
          {"probed_keys", r.progress.probed},     {"keys", std::move(keys)},
          {"unserved", std::move(unserved)},      {"stopped_ns", r.progress.stopped_ns}};
}

json noise_section(const result& r) {
  const noise::range& range = r.verdict.range;
  json best = json::array();
  for (std::size_t i = 0; i < noise::quantiles.size(); ++i) {
    const std::optional<double> ns = range.best_ns.at(i);
    if (ns) best.push_back({{"q", noise::quantiles.at(i)}, {"value_ns", std::llround(*ns)}});
  }
  const char* const source = r.verdict.is_own_limit ? "load_generator" : "host";
  return {{"source", range.marks_any() ? json(source) : json()},
          {"marks_tps", range.marks_tps},
          {"marks_from_quantile", range.marks_from ? json(*range.marks_from) : json()},
          {"changes_answer", range.changes_answer},
          {"tps_gain", range.tps_gain},
          {"failed_share", range.failed_share},
          {"best_latencies", std::move(best)},
          {"time_factor", range.time_factor},
          {"stalls_ns", std::llround(range.stalls_ns)},
          {"backlog_ns", std::llround(range.backlog_ns)}};
}

json unexcused_section(const result& r) {
  if (r.faults.empty()) return {};
  const trouble own = unexcused_trouble(r);
  const std::optional<double> success = undisturbed_success_rate(r);
  return {{"errors", own.errors.total()},
          {"top_error", own.errors.texts.empty() ? json() : json(own.errors.texts.front().text)},
          {"release_not_owner", own.counts[counter::release_not_owner]},
          {"renewals_lost", own.counts[counter::renewals_lost]},
          {"success_rate", success ? json(*success) : json()}};
}

json errors_section(const result& r) {
  const error_verdict v = judge_errors(r);
  const auto texts_json = [](const error_counts& errors) {
    json texts = json::array();
    for (const error_counts::entry& e : errors.texts) {
      texts.push_back({{"text", e.text}, {"count", e.count}});
    }
    return texts;
  };
  return {{"total", r.totals.errors.total()},
          {"failed_operations", v.failed},
          {"operations", v.operations},
          {"unexpected", v.unexpected},
          {"many", v.many},
          {"from_s", r.errors_during ? json(r.errors_during->from_s) : json()},
          {"until_s", r.errors_during ? json(r.errors_during->until_s) : json()},
          {"texts", texts_json(r.totals.errors)},
          {"logged", texts_json(r.logged_errors)},
          {"message", v.summary ? message_json(*v.summary) : json()}};
}

json cluster_section(const result& r) {
  if (!r.cluster.inspected) return {};
  json events = json::array();
  for (const cluster_event& e : r.cluster.events) {
    events.push_back({{"kind", e.kind},
                      {"from_s", e.from_s},
                      {"until_s", e.until_s},
                      {"text", text_of(e.what)},
                      {"message", message_json(e.what)}});
  }
  return {{"unproven", text(r.cluster.unproven)}, {"events", std::move(events)}};
}

}  // namespace lockmark::run
