// The outcome as JSON and CSV, and from JSON.
#include <algorithm>
#include <cmath>

#include "harness/analysis/verdict/saved.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/evidence/saved_gate.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {
namespace {

using json = nlohmann::ordered_json;

// JSON has null for what is not finite.
json assessment_json(const assessment& a) {
  return {{"worsening", a.effect},
          {"least", a.least},
          {"most", a.most},
          {"p_value", a.p_value},
          {"smallest_detectable", a.blind_spot}};
}

json identity_json(const std::optional<side_identity>& side) {
  if (!side) return {};
  return {{"client_fingerprint", report::text_or_null(side->client_fingerprint)},
          {"binary_fingerprint", report::text_or_null(side->binary_fingerprint)},
          {"partial", side->is_partial},
          {"lockmark_version", report::text_or_null(side->lockmark_version)},
          {"server_version", report::text_or_null(side->server_version)},
          {"client_version", report::text_or_null(side->client_version)}};
}

json errors_json(const error_count& side) {
  return {{"failed", side.failed},
          {"calls", side.calls},
          {"top_error", report::text_or_null(side.top_error)}};
}

json resources_json(const std::vector<resource_comparison>& all) {
  const auto use_json = [](const resource_comparison::use& side) -> json {
    return {{"peak", side.peak}, {"growth", side.growth}};
  };
  json list = json::array();
  for (const resource_comparison& r : all) {
    list.push_back({{"name", r.name},
                    {"baseline", use_json(r.baseline)},
                    {"candidate", use_json(r.candidate)},
                    {"verdict", name_of(r.how)},
                    {"why", report::text_or_null(r.why)}});
  }
  return list;
}

json metric_json(const finding& f) {
  json j;
  j["name"] = f.of.name;
  j["verdict"] = name_of(f.how);
  j["why"] = f.why.empty() ? json() : json(f.why);
  j["exact"] = f.of.exact;
  j["higher_is_better"] = f.of.higher_is_better;
  j["tolerated"] = f.of.tolerated;
  j["baseline"] = f.baseline;
  j["candidate"] = f.candidate;
  j["not_granted"] = {{"baseline", f.baseline_not_granted}, {"candidate", f.candidate_not_granted}};
  j["pairs"] = f.pairs;
  j["suspicious"] = f.suspicious;
  j["assessment"] = assessment_json(f.shown);
  j["change_known"] = f.is_change_known;
  j["stopped_early"] = f.is_cut_short;
  j["is_lower_bound"] = f.may_be_larger;
  j["margin"] = f.margin;
  j["could_miss"] = f.missed ? json{{"factor", f.missed->factor},
                                    {"share_of_blocks", f.missed->share_of_blocks},
                                    {"share_of_processes", f.missed->share_of_processes}}
                             : json();
  return j;
}

report::record metric_record(const outcome& o, const verdicts::verdict& v, const finding& f) {
  // A session without metrics has one record, in which their fields are empty.
  const auto known = [&f](const json& value) {
    const bool is_infinite = value.is_number() && !std::isfinite(value.get<double>());
    return f.of.name.empty() || is_infinite ? json() : value;
  };
  report::record fields{{"job", o.job},
                        {"session_verdict", verdict_of(o, v)},
                        {"baseline_name", o.baseline},
                        {"candidate_name", o.candidate},
                        {"commit", o.commit},
                        {"metric", f.of.name},
                        {"verdict", known(name_of(f.how))},
                        {"baseline", f.baseline_not_granted ? json() : known(f.baseline)},
                        {"candidate", f.candidate_not_granted ? json() : known(f.candidate)},
                        {"pairs", known(f.pairs)},
                        {"tolerated", known(f.of.tolerated)},
                        {"why", f.why},
                        {"worsening", known(f.shown.effect)},
                        {"least", known(f.shown.least)},
                        {"most", known(f.shown.most)},
                        {"p_value", known(f.shown.p_value)},
                        {"smallest_detectable", known(f.shown.blind_spot)}};
  report::append_fields(report::provenance_fields(provenance_of(o)), fields);
  report::append_fields(identity_fields(o), fields);
  fields.emplace_back("invalid", o.is_invalid);
  fields.emplace_back("could_miss_share_of_blocks",
                      f.missed ? json(f.missed->share_of_blocks) : json());
  fields.emplace_back("baseline_error_rate", o.baseline_errors.rate());
  fields.emplace_back("candidate_error_rate", o.candidate_errors.rate());
  fields.emplace_back("top_error", o.candidate_errors.top_error);
  return fields;
}

assessment assessment_in(const saved_assessment& a) {
  return {.effect = a.worsening,
          .least = a.least,
          .most = a.most,
          .blind_spot = a.smallest_detectable,
          .p_value = a.p_value};
}

decision decision_in(const std::string& name, const std::string& file) {
  for (const decision d :
       {decision::pass, decision::warning, decision::inconclusive, decision::regression}) {
    if (name == name_of(d)) return d;
  }
  report::refuse_result(file, "unknown verdict " + name);
}

std::optional<side_identity> identity_in(const std::optional<saved_side>& s) {
  if (!s) return std::nullopt;
  return side_identity{s->client_fingerprint, s->binary_fingerprint, s->lockmark_version,
                       s->server_version,     s->client_version,     s->partial};
}

resource_comparison::use use_in(const stored::resource_use& side) {
  const auto bounded = [](double n) { return std::llround(std::clamp(n, -1e9, 1e9)); };
  return {bounded(side.peak), bounded(side.growth)};
}

finding finding_in(const saved_metric& m, const std::string& file) {
  finding f;
  f.of = {m.name, m.higher_is_better, m.tolerated, m.exact};
  const std::optional<metric> same = metric_named(m.name);
  if (!same) report::refuse_result(file, "unknown metric " + m.name);
  if (std::isnan(m.baseline + m.candidate)) report::refuse_result(file, m.name + " has no value");
  f.of.summary = same->summary;
  f.how = decision_in(m.verdict, file);
  f.why = m.why;
  f.baseline = m.baseline;
  f.candidate = m.candidate;
  f.baseline_not_granted = m.not_granted.baseline;
  f.candidate_not_granted = m.not_granted.candidate;
  f.pairs = m.pairs;
  f.suspicious = m.suspicious;
  f.shown = assessment_in(m.assessment);
  f.is_change_known = m.change_known;
  f.may_be_larger = m.is_lower_bound;
  f.margin = m.margin;
  f.is_cut_short = m.stopped_early;
  if (const auto& [factor, blocks, processes] = m.could_miss; factor > 0)
    f.missed = {factor, blocks, processes};
  return f;
}

outcome outcome_in(const saved_gate& s, const std::string& file) {
  outcome o;
  o.job = s.job;
  o.baseline = s.baseline;
  o.candidate = s.candidate;
  o.commit = s.commit;
  o.started_utc = s.started_utc;
  o.took_s = s.took_s;
  o.seed = s.seed;
  o.order = s.order;
  for (const auto& both : s.runs) o.runs.emplace_back(both.baseline, both.candidate);
  o.stored = s.stored_baseline;
  conclusion& c = o.found;
  c.how = decision_in(s.verdict, file);
  c.reasons = s.reasons;
  c.notes = s.notes;
  c.brief_notes = s.brief_notes;
  for (const saved_metric& one : s.metrics) c.metrics.push_back(finding_in(one, file));
  if (s.control) c.control = assessment_in(*s.control);
  c.violations = s.violations;
  c.pairs = s.pairs;
  c.stored = s.stored_runs;
  c.rounds = s.rounds;
  o.baseline_identity = identity_in(s.sides.baseline);
  o.candidate_identity = identity_in(s.sides.candidate);
  o.is_identical = s.identical;
  o.is_invalid = s.invalid;
  const auto& [before, after] = s.errors;
  o.baseline_errors = {before.failed, before.calls, before.top_error};
  o.candidate_errors = {after.failed, after.calls, after.top_error};
  for (const saved_resource& r : s.resources) {
    o.resources.push_back(
        {r.name, use_in(r.baseline), use_in(r.candidate), decision_in(r.verdict, file), r.why});
  }
  o.changes = s.changes;
  // The other obligations follow from the fields above.
  o.checks = verdicts::read_obligations(s.conclusion).where([](const auto& one) {
    if (one.of == verdicts::kind::completed) return one.is != verdicts::state::proven;
    return one.of != verdicts::kind::no_regression || !one.subject.empty();
  });
  // The verdict WARNING also stands for a regression that only warns.
  const bool hides_regression =
      c.how == decision::warning &&
      std::ranges::count(c.metrics, decision::regression, &finding::how) > 0;
  if (hides_regression) c.how = decision::regression;
  o.only_warns = hides_regression || s.only_warns;
  return o;
}

}  // namespace

report::record identity_fields(const outcome& o) {
  const side_identity from = o.baseline_identity.value_or(side_identity{});
  const side_identity to = o.candidate_identity.value_or(side_identity{});
  using report::text_or_null;
  return {{"baseline_client_fingerprint", text_or_null(from.client_fingerprint)},
          {"candidate_client_fingerprint", text_or_null(to.client_fingerprint)},
          {"baseline_binary_fingerprint", text_or_null(from.binary_fingerprint)},
          {"candidate_binary_fingerprint", text_or_null(to.binary_fingerprint)},
          {"baseline_fingerprint_partial", o.baseline_identity ? json(from.is_partial) : json()},
          {"candidate_fingerprint_partial", o.candidate_identity ? json(to.is_partial) : json()},
          {"identical", o.candidate_identity ? json(o.is_identical) : json()},
          {"baseline_server_version", text_or_null(from.server_version)}};
}

json outcome_json(const outcome& o, const verdicts::verdict& v) {
  json metrics = json::array();
  for (const finding& f : o.found.metrics) metrics.push_back(metric_json(f));
  json runs = json::array();
  for (const auto& [baseline, candidate] : o.runs) {
    runs.push_back(
        {{"baseline", baseline.empty() ? json() : json(baseline)}, {"candidate", candidate}});
  }
  json j;
  j["schema_version"] = "1.8";
  j["verdict"] = verdict_of(o, v);
  j["exit_status"] = v.exit_status();
  j["reasons"] = o.found.reasons;
  j["notes"] = o.found.notes;
  j["brief_notes"] = o.found.brief_notes;
  j["job"] = o.job;
  j["commit"] = o.commit.empty() ? json() : json(o.commit);
  j["baseline"] = o.baseline;
  j["candidate"] = o.candidate;
  j["stored_baseline"] = o.stored.empty() ? json() : json(o.stored);
  j["stored_runs"] = o.found.stored;
  j["started_utc"] = o.started_utc;
  j["took_s"] = o.took_s;
  j["seed"] = o.seed;
  j["order"] = o.order;
  j["pairs"] = o.found.pairs;
  j["violations"] = o.found.violations;
  j["control"] = o.found.control ? assessment_json(*o.found.control) : json();
  j["metrics"] = std::move(metrics);
  j["runs"] = std::move(runs);
  j["provenance"] = o.provenance;
  j["only_warns"] = o.only_warns;
  j["invalid"] = o.is_invalid;
  j["rounds"] = o.found.rounds;
  j["could_miss"] = report::text_or_null(missed_text(o));
  j["unresolved"] = report::text_or_null(unresolved_text(o));
  j["sides"] = {{"baseline", identity_json(o.baseline_identity)},
                {"candidate", identity_json(o.candidate_identity)}};
  j["identical"] = o.is_identical;
  j["errors"] = {{"baseline", errors_json(o.baseline_errors)},
                 {"candidate", errors_json(o.candidate_errors)}};
  j["resources"] = resources_json(o.resources);
  j["changes"] = o.changes;
  report::set_fields(report::provenance_fields(provenance_of(o)), j);
  j["started_utc"] = o.started_utc;  // never null
  return j;
}

std::string outcome_csv(const outcome& o, const verdicts::verdict& v) {
  std::vector<report::record> records;
  records.reserve(o.found.metrics.size());
  for (const finding& f : o.found.metrics) records.push_back(metric_record(o, v, f));
  if (records.empty()) records.push_back(metric_record(o, v, {}));
  return report::csv_document(records.front(), records, v);
}

outcome read_outcome(std::string_view json_text, const std::string& file) {
  const json saved = report::parse_result(json_text, file, "schema_version", "a gate.json");
  outcome o = outcome_in(report::decode_result<saved_gate>(saved, file), file);
  o.provenance = stored::member_of(saved, "provenance");
  o.saved_json = json_text;
  return o;
}

}  // namespace lockmark::gate
