// The outcome in every format, and its JUnit cases.
#include <fmt/format.h>

#include <memory>

#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/report/outcome_sheet.hpp"

namespace lockmark::gate {
namespace {

report::test_case case_for(const outcome& o, const std::string& name, const verdicts::verdict& v,
                           const std::string& why) {
  report::test_case c;
  c.scenario = fmt::format("gate {}", o.job);
  c.name = name;
  c.properties = {
      {"baseline", o.baseline}, {"candidate", o.candidate}, {"seed", fmt::format("{}", o.seed)}};
  report::add_provenance(provenance_of(o), c);
  for (const auto& [field, value] : identity_fields(o)) {
    if (value.is_null()) continue;
    c.properties.emplace_back(field, value.is_string() ? value.get<std::string>() : value.dump());
  }
  report::set_result(c, v, why);
  if (v.is() == verdicts::grade::fail) c.type = "regression";
  return c;
}

}  // namespace

report::output output_of(const outcome& o) {
  const auto shared = std::make_shared<const outcome>(o);
  const auto document = [shared](const verdicts::verdict& v) {
    return shared->saved_json.empty() ? report::json_document(outcome_json(*shared, v), v)
                                      : shared->saved_json;
  };
  report::output result{
      .fill = [shared](report::sheet& to) { fill_outcome(*shared, to); },
      .json = document,
      .csv = [shared](const verdicts::verdict& v) { return outcome_csv(*shared, v); },
      .obligations = ledger_of(o)};
  for (const finding& f : o.found.metrics) {
    result.cases.push_back(case_for(o, f.of.name, verdict_of_metric(f, o.only_warns), f.why));
  }
  report::test_case whole = case_for(o, "session", verdicts::conclude(result.obligations),
                                     joined(o.found.reasons, {}, "; "));
  whole.seconds = o.took_s;
  whole.report = report::render(result, "text");
  result.cases.push_back(std::move(whole));
  return result;
}

}  // namespace lockmark::gate
