// The outcome as JSON.

#include "harness/gate/outcome.hpp"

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
  j["pairs"] = f.pairs;
  j["suspicious"] = f.suspicious;
  j["assessment"] = assessment_json(f.shown);
  return j;
}

}  // namespace

json outcome_json(const outcome& o) {
  json metrics = json::array();
  for (const finding& f : o.found.metrics) metrics.push_back(metric_json(f));
  json runs = json::array();
  for (const auto& [baseline, candidate] : o.runs) {
    runs.push_back(
        {{"baseline", baseline.empty() ? json() : json(baseline)}, {"candidate", candidate}});
  }
  json j;
  j["schema_version"] = "1.2";
  j["verdict"] = verdict_of(o);
  j["exit_status"] = exit_status(o);
  j["reasons"] = o.found.reasons;
  j["notes"] = o.found.notes;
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
  return j;
}

}  // namespace lockmark::gate
