#include "studies/gate/report/outcome_sheet.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/strings.hpp"
#include "harness/output/text/wrap.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/report/outcome_reasons.hpp"
#include "studies/gate/report/outcome_tables.hpp"

namespace lockmark::gate {
namespace {

using report::text_role;
using report::tone;

// Both sides in one text, if they differ.
std::string of_both(const outcome& o, std::string side_identity::* member) {
  const std::string from = o.baseline_identity.value_or(side_identity{}).*member;
  const std::string to = o.candidate_identity.value_or(side_identity{}).*member;
  if (from == to) return to.empty() ? "" : to + " (both sides)";
  return fmt::format("{} (baseline), {} (candidate)", from.empty() ? "unknown" : from,
                     to.empty() ? "unknown" : to);
}

std::vector<std::string> origin_lines(const outcome& o) {
  report::provenance p = provenance_of(o);
  if (!o.baseline_identity || !o.candidate_identity) return report::provenance_lines(p);
  p.server_version = of_both(o, &side_identity::server_version);
  p.client_version = of_both(o, &side_identity::client_version);
  std::vector<std::string> lines = report::provenance_lines(p);
  lines.push_back("baseline fingerprint: " + identity_text(*o.baseline_identity));
  lines.push_back("candidate fingerprint: " + identity_text(*o.candidate_identity));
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
  std::string word = verdict_of(o, v);
  if (word == "PASS") return v.word();
  const bool is_red = v.is() == verdicts::grade::fail || v.is() == verdicts::grade::error;
  if (is_red && v.word() != word) return fmt::format("{} ({})", word, v.word());
  return word == "INCONCLUSIVE" && o.is_invalid ? "INVALID" : word;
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

// A reason may quote all the warnings of a run.
std::string within_four_lines(const std::string& text) {
  constexpr std::size_t most_columns = 260;
  const std::vector<std::string> parts = report::wrapped(text, most_columns);
  return parts.size() == 1 ? text : parts.front() + " ... (see --verbose)";
}

// The table shows the other metrics that are worse, but neither the other kinds of reasons nor the
// latency of the grants behind "not granted".
void add_brief_remarks(const outcome& o, const std::string& cause, report::sheet& to) {
  constexpr std::size_t most_remarks = 3;
  std::vector<std::string> remarks = shown_reasons(o);
  std::erase_if(remarks, [&o](const std::string& reason) {
    const auto is_its_reason = [&](const finding& f) {
      return !f.why.empty() && !f.candidate_not_granted && reason.ends_with(f.why);
    };
    return std::ranges::any_of(o.found.metrics, is_its_reason);
  });
  for (const std::vector<std::string>& notes : {shown_notes(o, to.verdict), o.changes}) {
    for (const std::string& note : notes) remarks.push_back(brief_form(o, note));
  }
  std::erase(remarks, "");
  std::erase(remarks, cause);
  for (const std::string& limit : report::limit_lines(to.verdict)) {
    std::erase(remarks, limit);
    if (limit != cause) to.conclusion.add({limit, text_role::item});
  }
  if (remarks.size() > most_remarks) {
    const std::size_t rest = remarks.size() - most_remarks;
    remarks.resize(most_remarks);
    remarks.push_back(counted(rest, "more note") + ": see --verbose");
  }
  for (const std::string& remark : remarks)
    to.conclusion.add({within_four_lines(remark), text_role::item});
}

void add_brief_conclusion(const outcome& o, report::sheet& to) {
  const verdicts::verdict& v = to.verdict;
  std::vector<std::string> causes = shown_reasons(o);
  if (causes.empty() && !v.is_green()) causes = shown_notes(o, v);
  const std::string cause = causes.empty() ? "no regression was found" : causes.front();
  add_brief_remarks(o, cause, to);
  // An error may end with a command to run.
  const bool is_error = v.is() == verdicts::grade::error;
  to.conclusion.add(
      {fmt::format("{}: {}{}{}", headline_word(o, v), is_error ? cause : within_four_lines(cause),
                   is_error || cause.ends_with('.') ? "" : ".",
                   compared_no_timing(o.found) ? " Timings were not compared." : ""),
       text_role::headline, report::tone_of(v)});
  if (const std::string missed = unresolved_text(o); !missed.empty()) to.conclusion.add({missed});
}

// The table gets the lines that the conclusion leaves.
void fill_brief_outcome(const outcome& o, report::sheet& to) {
  constexpr std::ptrdiff_t rows_and_conclusion = 15;
  constexpr std::ptrdiff_t fewest_rows = 3;
  add_brief_conclusion(o, to);
  const auto used = std::ranges::count(report::sheet_terminal(to, to.width), '\n');
  const auto rows = static_cast<std::size_t>(std::max(fewest_rows, rows_and_conclusion - used));
  to.sections.push_back(brief_changes(o, to.width, rows));
  to.sections.back().title = fmt::format("gate {}: {}", o.job, pairs_text(o));
}

void add_full_conclusion(const outcome& o, report::sheet& to) {
  const std::string headline = fmt::format("gate {}: {}", o.job, headline_word(o, to.verdict));
  const tone shade = report::tone_of(to.verdict);
  const char* const sign = to.verdict.is_green() ? "✅" : shade == tone::bad ? "❌" : "⚠️";
  to.markdown_title = fmt::format("{} lockmark {}", sign, headline);
  if (to.made_for != report::medium::markdown)
    to.conclusion.add({headline, text_role::headline, shade});
  const auto add = [&to](const std::string& text) {
    to.conclusion.add({text, text_role::item, tone::plain, 2});
  };
  for (const std::string& reason : shown_reasons(o)) add(reason);
  for (const std::string& change : o.changes) add("what changed: " + change);
  if (const std::string missed = unresolved_text(o); !missed.empty()) add(missed);
  if (compared_no_timing(o.found)) add("timings were not compared");
  for (const std::string& note : shown_notes(o, to.verdict)) {
    if (!brief_form(o, note).empty()) add("note: " + brief_form(o, note));
  }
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

}  // namespace

void fill_outcome(const outcome& o, report::sheet& to) {
  to.title = "Regression gate";
  to.has_headline = to.is_comment = to.starts_with_conclusion = true;
  if (to.is_brief) return fill_brief_outcome(o, to);
  add_full_conclusion(o, to);
  report::sheet_section& section = to.add_section();
  report::sheet_table table = changes_table(o, to.made_for);
  if (!table.rows.empty()) section.add_table(std::move(table));
  section.add_all({"baseline: " + o.baseline, "candidate: " + o.candidate}, text_role::line);
  add_statistics(o, to);
}

}  // namespace lockmark::gate
