// The outcome as a sheet and as JUnit cases.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/outcome_tables.hpp"

namespace lockmark::gate {
namespace {

using report::medium;
using report::text_role;

bool was_found_worse(const finding& f) {
  return f.how == decision::regression || f.how == decision::warning;
}

// A failed attempt ranks behind every grant.
bool may_be_worse_by_failures(const finding& f) {
  const bool is_lower_bound = figure_of(f.of.name).q > 0 && f.may_be_larger;
  return was_found_worse(f) &&
         (f.of.name == "success_rate" || is_lower_bound || f.not_granted.candidate);
}

std::string failing_share_text(const char* what, double before, double now) {
  return fmt::format("{} of the {} now fail{}", report::share_text(now), what,
                     before > 0 ? ", up from " + report::share_text(before) : "");
}

// Empty unless the candidate fails more often than the baseline.
std::string new_failures_text(const outcome& o) {
  constexpr double least_rate_in_p99 = 0.004;  // an attempt makes about two calls
  const double before = o.errors.baseline.rate();
  const double now = o.errors.candidate.rate();
  const bool has_new_errors = now > std::max(2 * before, least_rate_in_p99);
  const std::string error =
      has_new_errors ? ": " + report::headline_of(o.errors.candidate.top_error) : "";
  for (const finding& f : o.found.metrics) {
    if (f.of.name == "success_rate" && f.suspicious && f.candidate < f.baseline) {
      return failing_share_text("acquires", 1 - f.baseline, 1 - f.candidate) + error;
    }
  }
  return has_new_errors ? failing_share_text("calls", before, now) + error : "";
}

std::string labeled_reason(const std::vector<finding>& named) {
  const finding& first = named.front();
  const std::string labels = joined(named, [](const finding& f) { return label_of(f.of.name); });
  if (first.of.exact && first.why.contains(labels)) return first.why;
  if (first.of.exact || !was_found_worse(first)) return labels + ": " + first.why;
  return labels + (named.size() == 1 ? " is " : " are ") + first.why;
}

struct shown_reason {
  std::string text;
  bool is_in_table = false;  // the row of its metric says as much

  bool operator==(const shown_reason&) const = default;
};

// The saved reasons with the metrics' labels, the most important first. A latency that is high
// because attempts failed is reported as those failures.
std::vector<shown_reason> shown_reasons(const outcome& o) {
  const std::string failures = new_failures_text(o);
  std::vector<shown_reason> reasons;
  std::vector<shown_reason> of_metrics;
  for (const std::string& sentence : o.found.reasons) {
    const auto [text, about] = read_remark(sentence, o.found);
    if (about.empty()) {
      const bool is_ahead = of_metrics.empty() || o.found.how != decision::regression;
      (is_ahead ? reasons : of_metrics).push_back({text});
      continue;
    }
    const bool is_by_failures =
        !failures.empty() && std::ranges::all_of(about, may_be_worse_by_failures);
    if (is_by_failures) of_metrics.insert(of_metrics.begin(), {failures});
    // Only the reason has the latency of the grants behind "not granted".
    const bool has_latency = about.front().not_granted.candidate;
    if (!is_by_failures || has_latency) of_metrics.push_back({labeled_reason(about), !has_latency});
  }
  reasons.append_range(of_metrics);
  return distinct(reasons);
}

// The verdict's findings that no reason states, followed by the session's notes.
std::vector<std::string> shown_notes(const outcome& o, const verdicts::verdict& v) {
  const std::string reasons = joined(o.found.reasons);
  std::vector<std::string> notes;
  for (const verdicts::obligation& found : v.findings()) {
    const std::string why = text_of(found.why);
    if (why.empty() || !reasons.contains(why)) notes.push_back(verdicts::sentence_of(found));
  }
  notes.append_range(o.found.notes);
  return distinct(notes, [](const std::string& note) { return read_remark(note, {}).text; });
}

// Both sides in one text, if they differ.
std::string of_both(const outcome& o, std::string side_identity::* member) {
  const std::string from = o.sides.baseline.value_or(side_identity{}).*member;
  const std::string to = o.sides.candidate.value_or(side_identity{}).*member;
  if (from == to) return to.empty() ? "" : to + " (both sides)";
  return fmt::format("{} (baseline), {} (candidate)", from.empty() ? "unknown" : from,
                     to.empty() ? "unknown" : to);
}

std::vector<std::string> origin_lines(const outcome& o) {
  report::provenance p = provenance_of(o);
  if (!o.sides.baseline || !o.sides.candidate) return report::provenance_lines(p);
  p.server_version = of_both(o, &side_identity::server_version);
  p.client_version = of_both(o, &side_identity::client_version);
  std::vector<std::string> lines = report::provenance_lines(p);
  lines.push_back("baseline fingerprint: " + identity_text(*o.sides.baseline));
  lines.push_back("candidate fingerprint: " + identity_text(*o.sides.candidate));
  return lines;
}

// "10 pairs in 75 s", "10 runs against 12 stored runs in 40 s"
std::string pairs_text(const outcome& o) {
  const conclusion& c = o.found;
  const std::string measured = c.stored > 0 ? fmt::format("{} against {}", counted(c.pairs, "run"),
                                                          counted(c.stored, "stored run"))
                                            : counted(c.pairs, "pair");
  const std::string rounds =
      c.rounds > 0 && c.rounds != c.pairs ? fmt::format(" ({})", counted(c.rounds, "round")) : "";
  return fmt::format("{}{} in {:.0f} s", measured, rounds, o.took_s);
}

std::string headline_word(const outcome& o, const verdicts::verdict& v) {
  const decision how = decision_of(o, v);
  if (how == decision::pass) return v.word();
  const std::string word(name_of(how));
  const bool is_red = v.is() == verdicts::grade::fail || v.is() == verdicts::grade::error;
  if (is_red && v.word() != word) return fmt::format("{} ({})", word, v.word());
  return how == decision::inconclusive && o.is_invalid ? "INVALID" : word;
}

bool compared_no_timing(const conclusion& c) {
  const auto is_count = [](const finding& f) { return f.of.exact; };
  return skipped_timings(c) || std::ranges::all_of(c.metrics, is_count);
}

// Empty for a note that only describes the method.
std::string brief_form(const outcome& o, const std::string& note) {
  const auto shorter = o.found.brief_notes.find(note);
  return shorter == o.found.brief_notes.end() ? note : shorter->second;
}

void add_summary_conclusion(const outcome& o, report::sheet& to) {
  constexpr std::size_t most_remarks = 3;
  constexpr std::size_t most_lines = 4;  // a reason may quote all the warnings of a run
  const verdicts::verdict& v = to.verdict;
  const std::vector<shown_reason> reasons = shown_reasons(o);
  std::vector<std::string> notes = shown_notes(o, v);
  std::string cause = "no regression was found";
  if (!notes.empty() && !v.is_green()) cause = notes.front();
  if (!reasons.empty()) cause = reasons.front().text;

  for (const std::string& limit : report::limit_lines(v))
    to.conclusion.add({limit, text_role::item}, {medium::summary, limit});
  report::sheet_list remarks;
  const auto add = [&remarks](const std::string& text) {
    if (!text.empty()) remarks.items.push_back({{text, text_role::item}, text});
  };
  for (const shown_reason& reason : reasons) {
    if (!reason.is_in_table) add(reason.text);
  }
  notes.append_range(o.changes);
  for (const std::string& note : notes) add(brief_form(o, note));
  to.conclusion.add_list(remarks,
                         {.in = medium::summary, .most = most_remarks, .most_lines = most_lines});
  // An error may end with a command to run.
  const bool is_error = v.is() == verdicts::grade::error;
  to.conclusion.add({fmt::format("{}: {}{}", headline_word(o, v), cause,
                                 is_error || cause.ends_with('.') ? "" : "."),
                     text_role::headline, report::tone_of(v)},
                    {.in = medium::summary,
                     .covers = {cause},
                     .most_lines = is_error ? report::no_limit : most_lines});
  if (compared_no_timing(o.found))
    to.conclusion.add({"Timings were not compared."}, {medium::summary});
  if (const std::string missed = unresolved_text(o); !missed.empty())
    to.conclusion.add({missed}, {medium::summary});
}

void add_full_conclusion(const outcome& o, report::sheet& to) {
  const std::string headline = fmt::format("gate {}: {}", o.job, headline_word(o, to.verdict));
  const report::tone shade = report::tone_of(to.verdict);
  const char* const sign = to.verdict.is_green() ? "✅" : shade == report::tone::bad ? "❌" : "⚠️";
  to.markdown_title = fmt::format("{} lockmark {}", sign, headline);
  to.conclusion.add({headline, text_role::headline, shade}, {medium::text | medium::html});
  const auto add = [&to](const std::string& prefix, const std::string& text) {
    if (text.empty()) return;
    to.conclusion.add({.text = prefix + text, .role = text_role::item, .indent = 2},
                      {.in = medium::full, .covers = {text}});
  };
  for (const shown_reason& reason : shown_reasons(o)) add("", reason.text);
  for (const std::string& change : o.changes) add("what changed: ", change);
  add("", unresolved_text(o));
  if (compared_no_timing(o.found)) add("", "timings were not compared");
  for (const std::string& note : shown_notes(o, to.verdict)) add("note: ", brief_form(o, note));
}

void add_statistics(const outcome& o, report::sheet& to) {
  report::sheet_section& section = to.add_section("Statistics and method", true);
  if (!o.found.metrics.empty()) {
    section.add_table(statistics_table(o.found));
    section.add(
        {"The measured values are medians of all blocks, except that pooled and total metrics "
         "combine the blocks. "
         "The change is the Hodges-Lehmann estimate over all rounds. The first table shows the "
         "candidate as the baseline with that change. "
         "A metric can pass although its interval crosses the tolerance. "
         "A regression of the detectable size would pass the gate at most 5 % of the time."});
  }
  if (const std::string missed = missed_text(o); !missed.empty()) section.add({missed});
  section.add({fmt::format("{}, seed {}; in-memory control lock {}", pairs_text(o), o.seed,
                           control_text(o)),
               text_role::line});
  for (const std::string& note : o.found.notes) {
    if (brief_form(o, note) != note) section.add({note, text_role::line});
  }
  section.add_all(origin_lines(o), text_role::line);
}

void fill_outcome(const outcome& o, report::sheet& to) {
  to.title = "Regression gate";
  to.is_comment = to.starts_with_conclusion = true;
  to.conclusion.cover({report::headline_id});
  add_summary_conclusion(o, to);
  add_full_conclusion(o, to);
  const std::string heading = fmt::format("gate {}: {}", o.job, pairs_text(o));
  add_changes(o, to.add_section(heading, false, medium::summary), /*lists_all_resources=*/false);
  report::sheet_section& section = to.add_section("", false, medium::full);
  add_changes(o, section, /*lists_all_resources=*/true);
  section.add_all({"baseline: " + o.baseline, "candidate: " + o.candidate}, text_role::line);
  add_statistics(o, to);
}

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
