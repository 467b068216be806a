// The sections of run.json about the load: its stages, its trace and its bottleneck.
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/json_values.hpp"

namespace lockmark::run {
namespace {

json optional_time(const std::optional<stats::quantile_ns>& t) {
  return t ? time_ns(*t) : json();
}

json optional_number(const std::optional<double>& value) {
  return value ? number(*value) : json();
}

json cause_json(const std::optional<cause>& c) {
  if (!c) return {};
  return {{"kind", name_of(c->kind)},
          {"text", text_of(c->advice)},
          {"message", message_json(c->advice)}};
}

json account_json(const time_account& account) {
  json all = json::array();
  for (const cause& c : account.causes) {
    all.push_back({{"kind", name_of(c.kind)},
                   {"share", c.ns / account.waited_ns},
                   {"text", text_of(c.advice)}});
  }
  return all;
}

}  // namespace

json server_section(const result& r) {
  json work = json::array();
  for (const server_work& w : r.server_did.work) {
    work.push_back({{"kind", name_of(w.kind)},
                    {"name", w.name},
                    {"server", text(w.server)},
                    {"events", w.events > 0 ? json(w.events) : json()},
                    {"total_ns", 1000 * w.total_us}});
  }
  return {{"work", std::move(work)},
          {"item_unit", text(r.server_did.item_unit)},
          {"items_per_grant", optional_number(items_per_grant(r))},
          {"costs", texts_of(server_costs(r))}};
}

json bottleneck_section(const result& r) {
  if (!r.bottleneck) return {};
  return {{"kind", name_of(r.bottleneck->kind)},
          {"text", text_of(r.bottleneck->advice)},
          {"message", message_json(r.bottleneck->advice)},
          {"second", cause_json(r.bottleneck->second)},
          {"tail", cause_json(r.bottleneck->tail)},
          {"account", account_json(r.account)},
          {"key_wait_share", number(r.bottleneck->key_wait_share)},
          {"pool_wait_share", number(r.bottleneck->pool_wait_share)},
          {"server_cpu_share", optional_number(server_cpu_share(r))},
          {"server_fsync_share", optional_number(server_fsync_share(r))}};
}

json stages_section(const result& r) {
  json all = json::array();
  for (const stage_result& s : r.stages) {
    all.push_back(
        {{"at_s", to_seconds(s.offered.start)},
         {"length_s", to_seconds(s.offered.length)},
         {"from_per_s", s.offered.from_per_s},
         {"to_per_s", s.offered.to_per_s},
         {"attempts", s.attempts},
         {"dropped", s.dropped},
         {"success_rate", ratio(static_cast<double>(s.granted),
                                static_cast<double>(s.attempts) + static_cast<double>(s.dropped))},
         {"tps", number(s.tps)},
         {"response_p50_ns", optional_time(s.p50)},
         {"response_p99_ns", optional_time(s.p99)},
         {"response_p50_refused", s.p50 && s.p50->refused},
         {"response_p99_refused", s.p99 && s.p99->refused},
         {"granted_p50_ns", s.granted_p50_ns ? json(*s.granted_p50_ns) : json()},
         {"follows_spike", s.follows_spike},
         {"recovery_ns", s.recovery ? json(s.recovery->count()) : json()}});
    if (!r.job.ramps_clients()) continue;
    all.back()["from_clients"] = std::llround(s.offered.from_clients);
    all.back()["to_clients"] = std::llround(s.offered.to_clients);
  }
  return all;
}

json trace_section(const result& r) {
  if (!r.trace) return {};
  json hottest = json::array();
  for (const trace::hot_key& key : r.trace->hottest) {
    hottest.push_back(
        {{"name", key.name},
         {"requests", key.requests},
         {"share", ratio(static_cast<double>(key.requests), static_cast<double>(r.trace->rows))}});
  }
  const trace::interpretation& read_as = r.trace->read_as;
  json skipped = json::array();
  for (const trace::skipped_rows& s : read_as.skipped)
    skipped.push_back({{"reason", s.reason}, {"rows", s.count}, {"first_line", s.first_line}});
  const auto median_hold = r.trace->median_hold;
  return {{"file", r.job.trace_file},
          {"rows", r.trace->rows},
          {"span_s", to_seconds(r.trace->span)},
          {"speed", r.paced ? json() : json(r.job.trace_speed)},
          {"hottest_keys", std::move(hottest)},
          {"distinct_keys", r.trace->estimated_keys},
          {"median_hold_ns", median_hold ? json(median_hold->count()) : json()},
          {"read_as",
           {{"format", read_as.format},
            {"time", read_as.time},
            {"key", read_as.key},
            {"hold", median_hold ? json(read_as.hold) : json()}}},
          {"skipped", std::move(skipped)},
          {"warnings", read_as.warnings}};
}

}  // namespace lockmark::run
