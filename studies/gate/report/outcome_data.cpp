// The outcome as JSON and CSV, and from JSON.
#include <algorithm>
#include <cmath>
#include <limits>

#include "harness/report/data/record.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/text.hpp"
#include "harness/report/verdict_view.hpp"
#include "harness/verdict/saved.hpp"
#include "studies/gate/evidence/metrics.hpp"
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

// Null before format 1.5.
error_count errors_of_side(const json& side) {
  return {report::count_of(report::look(side, {"failed"})),
          report::count_of(report::look(side, {"calls"})),
          report::shown(report::look(side, {"top_error"}), "")};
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

report::record metric_record(const outcome& o, const verdicts::verdict& v, const json& found) {
  report::record fields{{"job", o.job},
                        {"session_verdict", verdict_of(o, v)},
                        {"baseline_name", o.baseline},
                        {"candidate_name", o.candidate},
                        {"commit", report::text_or_null(o.commit)},
                        {"metric", report::look(found, {"name"})}};
  for (const char* name : {"verdict", "baseline", "candidate", "pairs", "tolerated", "why"}) {
    const bool has_no_time = report::is_true(report::look(found, {"not_granted", name}));
    fields.emplace_back(name, has_no_time ? json() : report::look(found, {name}));
  }
  for (const char* name : {"worsening", "least", "most", "p_value", "smallest_detectable"}) {
    const json& value = report::look(found, {"assessment", name});
    fields.emplace_back(name, std::isfinite(report::real_of(value)) ? value : json());
  }
  report::append_fields(report::provenance_fields(provenance_of(o)), fields);
  report::append_fields(identity_fields(o), fields);
  fields.emplace_back("invalid", o.is_invalid);
  fields.emplace_back("could_miss_share_of_blocks",
                      report::look(found, {"could_miss", "share_of_blocks"}));
  fields.emplace_back("baseline_error_rate", o.baseline_errors.rate());
  fields.emplace_back("candidate_error_rate", o.candidate_errors.rate());
  fields.emplace_back("top_error", report::text_or_null(o.candidate_errors.top_error));
  return fields;
}

std::string optional_text(const json& value) {
  return value.is_null() ? "" : value.get<std::string>();
}

double number_or(const json& value, double if_null) {
  return value.is_null() ? if_null : value.get<double>();
}

assessment assessment_in(const json& j) {
  constexpr double infinite = std::numeric_limits<double>::infinity();
  return {.effect = number_or(j.at("worsening"), infinite),
          .least = number_or(j.at("least"), -infinite),
          .most = number_or(j.at("most"), infinite),
          .blind_spot = number_or(j.at("smallest_detectable"), infinite),
          .p_value = number_or(j.at("p_value"), 1)};
}

decision decision_in(const json& verdict, const std::string& file) {
  const auto name = verdict.get<std::string>();
  for (const decision d :
       {decision::pass, decision::warning, decision::inconclusive, decision::regression}) {
    if (name == name_of(d)) return d;
  }
  report::refuse_result(file, "unknown verdict " + name);
}

std::optional<side_identity> identity_in(const json& j) {
  if (j.is_null()) return std::nullopt;
  return side_identity{
      optional_text(j.at("client_fingerprint")), optional_text(j.at("binary_fingerprint")),
      optional_text(j.at("lockmark_version")),   optional_text(j.at("server_version")),
      optional_text(j.at("client_version")),     j.at("partial")};
}

resource_comparison resource_in(const json& j, const std::string& file) {
  const auto use_in = [](const json& side) -> resource_comparison::use {
    const auto bounded = [](const json& n) {
      return std::clamp<std::int64_t>(report::whole_number(n), INT32_MIN, INT32_MAX);
    };
    return {bounded(side.at("peak")), bounded(side.at("growth"))};
  };
  return {j.at("name"), use_in(j.at("baseline")), use_in(j.at("candidate")),
          decision_in(j.at("verdict"), file), optional_text(j.at("why"))};
}

finding finding_in(const json& j, const std::string& file) {
  finding f;
  f.of = {j.at("name"), j.at("higher_is_better"), j.at("tolerated"), j.at("exact")};
  const std::optional<metric> same = metric_named(f.of.name);
  if (!same) report::refuse_result(file, "unknown metric " + f.of.name);
  f.of.summary = same->summary;
  f.how = decision_in(j.at("verdict"), file);
  f.why = optional_text(j.at("why"));
  f.baseline = j.at("baseline");
  f.candidate = j.at("candidate");
  f.baseline_not_granted = report::is_true(report::look(j, {"not_granted", "baseline"}));
  f.candidate_not_granted = report::is_true(report::look(j, {"not_granted", "candidate"}));
  f.pairs = report::whole_count(j.at("pairs"));
  f.suspicious = j.at("suspicious");
  f.shown = assessment_in(j.at("assessment"));
  f.is_change_known = report::look(j, {"change_known"}) != false;
  f.may_be_larger = report::is_true(report::look(j, {"is_lower_bound"}));
  f.margin = report::real_of(report::look(j, {"margin"}));
  f.is_cut_short = report::is_true(report::look(j, {"stopped_early"}));
  if (const json& missed = report::look(j, {"could_miss"}); !missed.is_null()) {
    f.missed = {missed.at("factor"), missed.at("share_of_blocks"), missed.at("share_of_processes")};
  }
  return f;
}

outcome outcome_in(const json& j, const std::string& file) {
  outcome o;
  o.job = j.at("job");
  o.baseline = j.at("baseline");
  o.candidate = j.at("candidate");
  o.commit = optional_text(report::look(j, {"commit"}));
  o.started_utc = j.at("started_utc");
  o.took_s = j.at("took_s");
  o.seed = report::whole_count(j.at("seed"));
  o.order = j.at("order");
  for (const json& both : j.at("runs")) {
    o.runs.emplace_back(optional_text(both.at("baseline")), optional_text(both.at("candidate")));
  }
  o.provenance = j.at("provenance");
  o.stored = optional_text(j.at("stored_baseline"));
  conclusion& c = o.found;
  c.how = decision_in(j.at("verdict"), file);
  for (const json& reason : j.at("reasons")) c.reasons.push_back(reason.get<std::string>());
  if (j.contains("brief_notes")) j.at("brief_notes").get_to(c.brief_notes);
  for (const json& note : j.at("notes")) c.notes.push_back(note.get<std::string>());
  for (const json& one : j.at("metrics")) c.metrics.push_back(finding_in(one, file));
  if (!j.at("control").is_null()) c.control = assessment_in(j.at("control"));
  c.violations = report::whole_count(j.at("violations"));
  c.pairs = report::whole_count(j.at("pairs"));
  c.stored = report::count_of(report::look(j, {"stored_runs"}));
  c.rounds = report::count_of(report::look(j, {"rounds"}));
  o.baseline_identity = identity_in(report::look(j, {"sides", "baseline"}));
  o.candidate_identity = identity_in(report::look(j, {"sides", "candidate"}));
  o.is_identical = report::is_true(report::look(j, {"identical"}));
  o.is_invalid = report::is_true(report::look(j, {"invalid"}));
  o.baseline_errors = errors_of_side(report::look(j, {"errors", "baseline"}));
  o.candidate_errors = errors_of_side(report::look(j, {"errors", "candidate"}));
  // Both are missing before format 1.6.
  for (const json& one : report::look(j, {"resources"}))
    o.resources.push_back(resource_in(one, file));
  for (const json& text : report::look(j, {"changes"}))
    o.changes.push_back(text.get<std::string>());
  // The other obligations follow from the fields above.
  o.checks = verdicts::read_obligations(report::look(j, {"conclusion"})).where([](const auto& one) {
    if (one.of == verdicts::kind::completed) return one.is != verdicts::state::proven;
    return one.of != verdicts::kind::no_regression || !one.subject.empty();
  });
  // The verdict WARNING also stands for a regression that only warns.
  const bool hides_regression =
      c.how == decision::warning &&
      std::ranges::count(c.metrics, decision::regression, &finding::how) > 0;
  if (hides_regression) c.how = decision::regression;
  o.only_warns = hides_regression || report::is_true(report::look(j, {"only_warns"}));
  return o;
}

}  // namespace

report::record identity_fields(const outcome& o) {
  const json from = identity_json(o.baseline_identity), to = identity_json(o.candidate_identity);
  return {{"baseline_client_fingerprint", report::look(from, {"client_fingerprint"})},
          {"candidate_client_fingerprint", report::look(to, {"client_fingerprint"})},
          {"baseline_binary_fingerprint", report::look(from, {"binary_fingerprint"})},
          {"candidate_binary_fingerprint", report::look(to, {"binary_fingerprint"})},
          {"baseline_fingerprint_partial", report::look(from, {"partial"})},
          {"candidate_fingerprint_partial", report::look(to, {"partial"})},
          {"identical", to.is_null() ? json() : json(o.is_identical)},
          {"baseline_server_version", report::look(from, {"server_version"})}};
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
  for (const finding& f : o.found.metrics) records.push_back(metric_record(o, v, metric_json(f)));
  if (records.empty()) records.push_back(metric_record(o, v, json()));
  return report::csv_document(records.front(), records, v);
}

outcome read_outcome(std::string_view json_text, const std::string& file) {
  const json saved = report::parse_result(json_text, file, "schema_version", "a gate.json");
  try {
    outcome o = outcome_in(saved, file);
    o.saved_json = json_text;
    return o;
  } catch (const json::exception& e) {
    report::refuse_result(file, e.what());
  }
}

}  // namespace lockmark::gate
