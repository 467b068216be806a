// The outcome as JSON and CSV, and from JSON.
#include <algorithm>
#include <cmath>

#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

// A worsening that was saved as null is infinite. stored::decode() finds this overload by ADL.
// NOLINTNEXTLINE(misc-use-internal-linkage)
void read_value(const stored::json& from, const stored::place& at, assessment& to) {
  to.effect = HUGE_VAL;
  stored::read_value(from, at, to);
}

namespace {

using json = nlohmann::ordered_json;

report::record metric_record(const outcome& o, const verdicts::verdict& v, const finding& f) {
  // A session without metrics has one record, in which their fields are empty.
  const auto known = [&f](const json& value) {
    const bool is_infinite = value.is_number() && !std::isfinite(value.get<double>());
    return f.of.name.empty() || is_infinite ? json() : value;
  };
  report::record fields{{"job", o.job},
                        {"session_verdict", name_of(decision_of(o, v))},
                        {"baseline_name", o.baseline},
                        {"candidate_name", o.candidate},
                        {"commit", o.commit},
                        {"metric", f.of.name},
                        {"verdict", known(name_of(f.how))},
                        {"baseline", f.not_granted.baseline ? json() : known(f.baseline)},
                        {"candidate", f.not_granted.candidate ? json() : known(f.candidate)},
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
  fields.emplace_back("baseline_error_rate", o.errors.baseline.rate());
  fields.emplace_back("candidate_error_rate", o.errors.candidate.rate());
  fields.emplace_back("top_error", o.errors.candidate.top_error);
  return fields;
}

// The sections that gate.json shares with other documents.
struct shared_sections {
  stored::provenance_section provenance;
  stored::conclusion_section conclusion;
  LOCKMARK_FIELDS(provenance, conclusion)
};

}  // namespace

report::record identity_fields(const outcome& o) {
  const side_identity from = o.sides.baseline.value_or(side_identity{});
  const side_identity to = o.sides.candidate.value_or(side_identity{});
  using report::text_or_null;
  return {{"baseline_client_fingerprint", text_or_null(from.client_fingerprint)},
          {"candidate_client_fingerprint", text_or_null(to.client_fingerprint)},
          {"baseline_binary_fingerprint", text_or_null(from.binary_fingerprint)},
          {"candidate_binary_fingerprint", text_or_null(to.binary_fingerprint)},
          {"baseline_fingerprint_partial", o.sides.baseline ? json(from.is_partial) : json()},
          {"candidate_fingerprint_partial", o.sides.candidate ? json(to.is_partial) : json()},
          {"identical", o.sides.candidate ? json(o.is_identical) : json()},
          {"baseline_server_version", text_or_null(from.server_version)}};
}

json outcome_json(const outcome& o, const verdicts::verdict& v) {
  outcome saved = o;
  saved.found.how = decision_of(o, v);
  saved.exit_status = v.exit_status();
  saved.could_miss = missed_text(o);
  saved.unresolved = unresolved_text(o);
  json j = stored::encode(saved);
  report::set_fields(report::provenance_fields(provenance_of(o)), j);
  j["started_utc"] = o.started_utc;  // never null
  return j;
}

std::string outcome_csv(const outcome& o, const verdicts::verdict& v) {
  auto records =
      transformed(o.found.metrics, [&](const finding& f) { return metric_record(o, v, f); });
  if (records.empty()) records.push_back(metric_record(o, v, {}));
  return report::csv_document(records.front(), records, v);
}

outcome decode_outcome(const json& saved) {
  return stored::decode<outcome>(saved);
}

outcome read_outcome(std::string_view json_text, const std::string& file) {
  const json saved = report::parse_result(json_text, file, "schema_version", "a gate.json");
  auto o = report::decode_result<outcome>(saved, file);
  o.saved_json = json_text;
  conclusion& c = o.found;
  for (finding& f : c.metrics) {
    const std::optional<metric> known = metric_named(f.of.name);
    if (!known) report::refuse_result(file, "unknown metric " + f.of.name);
    f.of.summary = known->summary;
  }
  // The report subtracts the peaks, which must not overflow.
  constexpr std::int64_t highest_peak = 1'000'000'000;
  for (resource_comparison& r : o.resources) {
    for (std::int64_t* peak : {&r.baseline.peak, &r.candidate.peak})
      *peak = std::clamp(*peak, -highest_peak, highest_peak);
  }
  // The other obligations follow from the fields.
  const auto shared = report::decode_result<shared_sections>(saved, file);
  o.checks = verdicts::read_obligations(shared.conclusion).where([](const auto& one) {
    if (one.of == verdicts::kind::completed) return one.is != verdicts::state::proven;
    return one.of != verdicts::kind::no_regression || !one.subject.empty();
  });
  // The verdict WARNING also stands for a regression that only warns.
  if (c.how == decision::warning &&
      std::ranges::contains(c.metrics, decision::regression, &finding::how)) {
    c.how = decision::regression;
    o.only_warns = true;
  }
  return o;
}

saved_remark read_remark(const std::string& sentence, const conclusion& c) {
  constexpr std::string_view of_error_rate = "error_rate: ";
  if (sentence.starts_with(of_error_rate)) return {sentence.substr(of_error_rate.size())};
  const std::string names = ", " + sentence.substr(0, sentence.find(": ")) + ",";
  std::vector<finding> about = c.metrics;
  std::erase_if(about, [&](const finding& f) {
    return !sentence.ends_with(": " + f.why) || !names.contains(", " + f.of.name + ",");
  });
  return {about.empty() ? sentence : about.front().why, about};
}

}  // namespace lockmark::gate
