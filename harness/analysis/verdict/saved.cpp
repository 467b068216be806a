#include "harness/analysis/verdict/saved.hpp"

namespace lockmark::verdicts {
namespace {

obligation saved_obligation(const stored::obligation& entry) {
  obligation o{.subject = entry.subject,
               .observations = entry.observations,
               .why = entry.text,
               .cause = entry.cause};
  for (std::size_t number = 0; number < kind_count; ++number) {
    if (entry.kind != name_of(static_cast<kind>(number))) continue;
    o.of = static_cast<kind>(number);
    for (const state is : {state::proven, state::refuted}) {
      if (entry.state == name_of(is)) o.is = is;
    }
  }
  return o;
}

}  // namespace

std::vector<stored::obligation> obligation_records(const ledger& all) {
  std::vector<stored::obligation> records;
  for (obligation o : all.all()) {
    const std::string subject = std::exchange(o.subject, "");
    records.push_back({.kind = std::string(name_of(o.of)),
                       .subject = subject,
                       .state = std::string(name_of(o.is)),
                       .text = o.has_no_reason() ? "" : sentence_of(o),
                       .cause = o.cause,
                       .observations = o.observations});
  }
  return records;
}

stored::conclusion_section conclusion_record(const verdict& v) {
  return {.grade = std::string(name_of(v.is())),
          .exit_status = v.exit_status(),
          .headline = v.headline(),
          .obligations = obligation_records(v.obligations())};
}

nlohmann::ordered_json conclusion_json(const verdict& v) {
  return stored::encode(conclusion_record(v));
}

ledger read_obligations(const stored::conclusion_section& conclusion) {
  ledger all;
  for (const auto& entry : conclusion.obligations) all.record(saved_obligation(entry));
  return all;
}

}  // namespace lockmark::verdicts
