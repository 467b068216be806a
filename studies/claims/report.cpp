#include "studies/claims/report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::claims {
namespace {

using json = nlohmann::ordered_json;
using report::medium;

constexpr std::array shown_figures{"tps", "success_rate", "p50", "p99"};

// Of one experiment, or of all if `label` is empty.
report::provenance origin_of(const evidence& e, const std::string& label = "") {
  std::vector<report::provenance> all;
  for (const auto& [its_label, runs] : e.all()) {
    if (!label.empty() && its_label != label) continue;
    for (const auto& run : runs) all.push_back(report::provenance_of_run(run));
  }
  return report::combined(all);
}

saved_claim record_of(const tested& t) {
  const judgement& j = t.verdict;
  saved_claim saved{.claim = t.what.id,
                    .says = t.what.says,
                    .predicts = t.what.predicts,
                    .mind = t.what.mind,
                    .verdict = std::string(name_of(j.is)),
                    .because = j.because,
                    .explanation = std::string(j.explanation.empty() ? "" : name_of(j.explained)),
                    .explained_by = j.explanation};
  for (const experiment& x : t.what.experiments) {
    std::vector<std::string> runs;
    for (const auto& run : t.found.of_label(x.label)) runs.push_back(run.name);
    saved.experiments.push_back(
        {x.label, x.lock, x.topology, x.job, x.set, std::move(runs), origin_of(t.found, x.label)});
  }
  return saved;
}

// "1 run of each experiment": how much a verdict rests on.
std::string runs_text(const tested& t) {
  std::uint64_t least = ~std::uint64_t{0}, most = 0;
  for (const experiment& x : t.what.experiments) {
    least = std::min(least, t.found.runs(x.label));
    most = std::max(most, t.found.runs(x.label));
  }
  if (least >= most) return fmt::format("{} run{} of each experiment", most, most == 1 ? "" : "s");
  return fmt::format("{} to {} runs of each experiment", least, most);
}

report::sheet_cell verdict_cell(const tested& t) {
  const std::string verdict(name_of(t.verdict.is));
  const bool is_open = t.verdict.is == answer::inconclusive;
  return {verdict, is_open ? report::tone::doubtful : report::tone::plain, verdict};
}

report::sheet_table verdicts_table(const std::vector<tested>& all) {
  report::sheet_table table{"",
                            {{"", "claim", false},
                             {"", "statement", false, true},
                             {"", "verdict", false},
                             {"", "evidence", false, true}}};
  for (const tested& t : all)
    table.rows.push_back({{t.what.id}, {t.what.says}, verdict_cell(t), {t.verdict.because}});
  return table;
}

report::sheet_table experiments_table(const tested& t) {
  report::sheet_table table{"",
                            {{"", "experiment", false},
                             {"", "lock", false, true},
                             {"", "job", false, true},
                             {"", "TPS"},
                             {"", "success rate"},
                             {"", "p50"},
                             {"", "p99"},
                             {"", "runs with violations"}}};
  for (const experiment& x : t.what.experiments) {
    table.rows.push_back(
        {{x.label},
         {x.lock + " on " + x.topology},
         {fmt::format("{}{}{}", x.job, x.set.empty() ? "" : " ", fmt::join(x.set, " "))}});
    for (const char* name : shown_figures) {
      const report::figure& of = report::known_figure(name);
      const auto f = t.found.of(x.label, of);
      table.rows.back().push_back({f ? show(*f, of) : "-"});
    }
    table.rows.back().push_back(
        {fmt::format("{} of {}", t.found.violated_runs(x.label), t.found.runs(x.label))});
  }
  return table;
}

std::string verdict_sentence(const tested& t) {
  return fmt::format("Verdict: {}, based on {}. Evidence: {}.", name_of(t.verdict.is), runs_text(t),
                     t.verdict.because);
}

std::string title_of(const tested& t) {
  return fmt::format("Claim {}: {}.", t.what.id, t.what.says);
}

void add_claim(const tested& t, const std::string& program, report::sheet& to) {
  constexpr std::size_t indent = 2;
  report::sheet_section section;
  section.add({.text = verdict_sentence(t), .emphasis = std::string(name_of(t.verdict.is))});
  section.add({.text = "Prediction: " + t.what.predicts, .indent = indent});
  section.add({.text = "Explanation: " + t.what.mind, .indent = indent});
  if (!t.verdict.explanation.empty()) {
    const std::string explained(name_of(t.verdict.explained));
    section.add({.text = fmt::format("This explanation is {}. Evidence: {}.", explained,
                                     t.verdict.explanation),
                 .indent = indent,
                 .emphasis = explained});
  }
  section.add_table(experiments_table(t));
  section.add_all(report::provenance_lines(origin_of(t.found)), report::text_role::line);
  // Pages are shared, so they do not have the path of this user's program.
  section.add({.text = "To reproduce:", .command = command_for(t.what)}, {medium::pages});
  section.add({.text = "To reproduce:", .command = command_for(t.what, program)}, {medium::text});
  const std::string heading = fmt::format("{}. {}", t.what.id, t.what.says);
  to.add_section(title_of(t), false, medium::text).blocks = section.blocks;
  to.add_section(heading, false, medium::markdown).blocks = section.blocks;
  to.add_section(heading, true, medium::html).blocks = section.blocks;
}

void add_summary_of_one(const tested& t, report::sheet& to) {
  to.add_section(title_of(t), false, medium::summary).add({.text = t.what.mind, .indent = 2});
  to.conclusion.add({verdict_sentence(t)}, {medium::summary});
  if (t.verdict.explanation.empty()) return;
  to.conclusion.add({fmt::format("Explanation: {}.", name_of(t.verdict.explained))},
                    {medium::summary});
}

constexpr std::array worst_first{answer::refuted, answer::inconclusive, answer::depends,
                                 answer::confirmed};

template <class Predicate>
std::vector<std::string> ids_where(const std::vector<tested>& all, Predicate wanted) {
  std::vector<std::string> ids;
  for (const tested& t : all) {
    if (wanted(t.verdict)) ids.push_back(t.what.id);
  }
  return ids;
}

// A line for each verdict, such as "2 refuted: 1b, 4b", and for the explanations that are in doubt.
std::vector<std::string> tally(const std::vector<tested>& all) {
  std::vector<std::string> lines;
  for (const answer a : worst_first) {
    const auto ids = ids_where(all, [a](const judgement& j) { return j.is == a; });
    if (!ids.empty())
      lines.push_back(fmt::format("{} {}: {}", ids.size(), name_of(a), joined(ids)));
  }
  for (const answer a : worst_first) {
    const auto ids = ids_where(
        all, [a](const judgement& j) { return !j.explanation.empty() && j.explained == a; });
    if (ids.empty() || a == answer::confirmed) continue;
    lines.push_back(fmt::format("Explanation {}: {}", name_of(a), joined(ids)));
  }
  return lines;
}

// The confirmed statements come last.
void add_statements(const std::vector<tested>& all, report::sheet& to) {
  report::sheet_table table{
      "", {{"", "claim", false}, {"", "verdict", false}, {"", "statement", false, true}}};
  for (const answer a : worst_first) {
    for (const tested& t : all) {
      if (t.verdict.is == a) table.rows.push_back({{t.what.id}, verdict_cell(t), {t.what.says}});
    }
  }
  const auto note = [](const std::vector<std::size_t>& omitted) {
    return fmt::format("... and {}.", counted(omitted.size(), "more claim"));
  };
  report::sheet_section& section = to.add_section("", false, medium::summary);
  section.add_table(std::move(table), {.level = report::priority::shortened, .note = note});
  section.add({"See --verbose for the evidence.", report::text_role::note});
}

void fill_claims(const std::vector<tested>& all, const std::string& program, report::sheet& to) {
  to.title = "Claims about distributed locks";
  to.conclusion.add_all(tally(all), report::text_role::line,
                        {all.size() == 1 ? medium::html : medium::html | medium::summary});
  if (all.size() == 1) add_summary_of_one(all.front(), to);
  if (all.size() > 1) add_statements(all, to);
  to.add_section().add_table(verdicts_table(all), {medium::pages});
  for (const tested& t : all) add_claim(t, program, to);
}

report::record experiment_record(const tested& t, const experiment& x) {
  report::record fields{{"claim", t.what.id},
                        {"says", t.what.says},
                        {"verdict", name_of(t.verdict.is)},
                        {"because", t.verdict.because},
                        {"experiment", x.label},
                        {"lock", x.lock},
                        {"topology", x.topology},
                        {"job", x.job},
                        {"set", x.set},
                        {"runs", t.found.runs(x.label)},
                        {"violated_runs", t.found.violated_runs(x.label)}};
  for (const char* name : shown_figures) {
    const report::figure& of = report::known_figure(name);
    const auto f = t.found.of(x.label, of);
    fields.emplace_back(of.csv, f ? report::value_json(of, {f->median()}) : json());
  }
  report::append_fields(report::provenance_fields(origin_of(t.found, x.label)), fields);
  return fields;
}

std::string claims_csv(const std::vector<tested>& all, const verdicts::verdict& v) {
  std::vector<report::record> records;
  for (const tested& t : all) {
    for (const experiment& x : t.what.experiments) records.push_back(experiment_record(t, x));
  }
  const tested none{claim{}, evidence({}), judgement{}};
  return report::csv_document(experiment_record(none, experiment{}), records, v);
}

// A claim that turns out to be false is a result like any other.
verdicts::ledger ledger_of_claim(const tested& t) {
  using verdicts::kind;
  verdicts::ledger found;
  const std::string invalid = t.found.invalid_runs_text();
  t.found.has_incomplete_run() ? found.leave_open(kind::completed, invalid)
                               : found.prove(kind::completed, 1);
  if (t.verdict.is != answer::inconclusive) return found;
  found.leave_open(invalid.empty() ? kind::advisory : kind::valid_timings, t.verdict.because,
                   "inconclusive");
  return found;
}

report::test_case claim_case(const tested& t) {
  report::test_case c;
  c.scenario = "claims";
  c.name = fmt::format("{}. {}", t.what.id, t.what.says);
  c.report = verdict_sentence(t);
  c.properties = {{"verdict", std::string(name_of(t.verdict.is))}};
  report::add_provenance(origin_of(t.found), c);
  report::set_result(c, verdicts::conclude(ledger_of_claim(t)), c.report);
  return c;
}

}  // namespace

std::string command_for(const claim& c, const std::string& program) {
  return fmt::format("{} claims {}", program, c.id);
}

report::output output_of(const std::vector<tested>& all, const std::string& program) {
  const auto shared = std::make_shared<const std::vector<tested>>(all);
  const auto fill = [shared, program](report::sheet& to) { fill_claims(*shared, program, to); };
  const auto document = [shared](const verdicts::verdict& v) {
    json list = json::array();
    for (const tested& t : *shared) list.push_back(stored::encode(record_of(t)));
    return report::json_document(std::move(list), v);
  };
  report::output result{
      .fill = fill, .json = document, .csv = [shared](const verdicts::verdict& v) {
        return claims_csv(*shared, v);
      }};
  for (const tested& t : all) {
    result.cases.push_back(claim_case(t));
    result.obligations.add(ledger_of_claim(t), "claim " + t.what.id);
  }
  return result;
}

}  // namespace lockmark::claims
