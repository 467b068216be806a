#include "harness/analysis/verdict/saved.hpp"

namespace lockmark::verdicts {
namespace {

nlohmann::ordered_json or_null(const std::string& text) {
  return text.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(text);
}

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

nlohmann::ordered_json obligations_json(const ledger& all) {
  auto obligations = nlohmann::ordered_json::array();
  for (obligation o : all.all()) {
    const std::string subject = std::exchange(o.subject, "");
    obligations.push_back({{"kind", name_of(o.of)},
                           {"subject", or_null(subject)},
                           {"state", name_of(o.is)},
                           {"observations", o.observations},
                           {"text", or_null(o.why == message("") ? "" : sentence_of(o))},
                           {"cause", or_null(o.cause)}});
  }
  return obligations;
}

nlohmann::ordered_json conclusion_json(const verdict& v) {
  return {{"grade", name_of(v.is())},
          {"exit_status", v.exit_status()},
          {"headline", v.headline()},
          {"obligations", obligations_json(v.obligations())}};
}

ledger read_obligations(const stored::conclusion_section& conclusion) {
  ledger all;
  for (const auto& entry : conclusion.obligations) all.record(saved_obligation(entry));
  return all;
}

}  // namespace lockmark::verdicts
