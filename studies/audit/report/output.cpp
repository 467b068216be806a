// The result of an audit as a sheet.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

using report::medium;
using report::text_role;

constexpr std::size_t verdict_columns = 7;
constexpr std::size_t usual_trace_events = 24;

std::string first_line_of(const std::string& text) {
  return text.substr(0, text.find('\n'));
}

const char* acceptance_mark(bool is_accepted) {
  return is_accepted ? " (accepted)" : "";
}

std::string heading_of(const finding_group& g) {
  return fmt::format("{}: {}{}", g.cases.front()->id, g.finding, acceptance_mark(g.is_accepted));
}

// A finding may end with a stack trace.
report::sheet_text paragraph(std::string text, report::tone shade = report::tone::plain) {
  return {.text = std::move(text), .shade = shade, .keeps_line_breaks = true};
}

report::sheet_text verdict_line(verdict is, std::string text) {
  return {.text = std::move(text),
          .role = text_role::fact,
          .keeps_line_breaks = true,
          .label = std::string(name_of(is)),
          .label_width = verdict_columns,
          .label_shade = tone_of(is)};
}

// The trace, the broken rules and the command that repeats the case.
void add_evidence(const audit_result& r, const case_result& c, std::size_t usual_events,
                  report::sheet_section& to) {
  report::sheet_sequence diagram = diagram_of(c, usual_events);
  diagram.indent = verdict_columns;
  if (!diagram.steps.empty()) to.add_sequence(std::move(diagram));
  if (!c.shown.rules.empty()) to.add({.text = rules_line(c), .indent = verdict_columns});
  to.add({.text = rerun_hint(r, c), .indent = verdict_columns, .command = rerun_command(r, c)});
}

void add_other_cases(const finding_group& g, report::sheet_section& to) {
  for (const std::string& line : other_cases_of(g))
    to.add({.text = line, .indent = verdict_columns});
}

void add_skipped(const audit_result& r, bool for_premise, report::sheet_section& to) {
  std::vector<finding_group> skipped = grouped(r, verdict::skip);
  std::erase_if(skipped, [for_premise](const finding_group& g) {
    return g.cases.front()->shown.unmet_premise.empty() == for_premise;
  });
  const auto reason = [](const finding_group& g) {
    return fmt::format("{} ({})", g.finding, g.cases.size());
  };
  if (skipped.empty()) return;
  to.add(verdict_line(verdict::skip,
                      (for_premise ? "Unmet premise: " : "") + joined(skipped, reason, "; ")));
}

// The most serious findings come last, where the reader of a log looks first.
void add_groups(const audit_result& r, report::sheet_section& to) {
  for (const finding_group& g : grouped(r, verdict::pass)) {
    const auto areas =
        distinct(g.cases, [](const case_result* c) { return c->id.substr(0, c->id.find('.')); });
    to.add(verdict_line(g.is, fmt::format("{} {}: {}", g.cases.size(),
                                          g.cases.size() == 1 ? "case" : "cases", joined(areas))));
  }
  add_skipped(r, false, to);
  add_skipped(r, true, to);
  for (const finding_group& g : grouped(r, verdict::not_run))
    to.add(verdict_line(g.is, fmt::format("{}: {}", counted(g.cases.size(), "case"), g.finding)));
  for (const verdict is : {verdict::limit, verdict::inconclusive, verdict::fail}) {
    for (const finding_group& g : grouped(r, is)) {
      const bool shows_trace = is == verdict::fail && !g.is_accepted;
      if (shows_trace) to.add({""});
      to.add(verdict_line(is, heading_of(g)));
      if (shows_trace) add_evidence(r, *g.cases.front(), usual_trace_events, to);
      add_other_cases(g, to);
    }
  }
}

void add_each_case(const audit_result& r, report::sheet_section& to) {
  for (const case_result& c : r.cases) {
    const std::string& text = c.shown.finding.empty() ? c.title : c.shown.finding;
    to.add(verdict_line(c.shown.is,
                        fmt::format("{}: {}{}", c.id, text, acceptance_mark(c.is_accepted))));
    if (!c.shown.events.empty()) add_evidence(r, c, report::no_limit, to);
  }
}

// The report for a log, from its title to its verdict.
void add_log(const audit_result& r, bool verbose, const verdicts::verdict& v,
             report::sheet_section& to) {
  to.add(paragraph(title_of(r)));
  to.add(paragraph(method_of(r)));
  for (const std::string& line : report::provenance_lines(provenance_of(r)))
    to.add(paragraph(line));
  to.add({""});
  verbose ? add_each_case(r, to) : add_groups(r, to);
  to.add({""});
  for (const std::string& note : r.notes) to.add(paragraph("Note: " + note));
  // The cases above show each finding, and a doubt has its own sentence.
  const std::string word = v.is_green() || !r.doubt.empty() ? "" : v.word();
  for (const std::string& line : {word, summary_of(r), doubt_of(r)}) {
    if (!line.empty()) to.add(paragraph(line, report::tone_of(v)));
  }
}

// One line for each finding and note, the worst first, and the answer with the next step.
void add_digest(const audit_result& r, report::sheet& to) {
  // In the order of their ranks.
  static constexpr std::array kinds{"FAIL", "note", "LIMIT", "INCONCLUSIVE"};
  report::sheet_list list;
  const auto add = [&list](const std::vector<finding_group>& groups, std::size_t rank) {
    for (const finding_group& g : groups) {
      const std::string text =
          fmt::format("{} ({})", first_line_of(g.finding), g.cases.front()->id);
      list.items.push_back({.content = verdict_line(g.is, text), .rank = rank});
    }
  };
  std::vector<finding_group> bugs = grouped(r, verdict::fail);
  std::erase_if(bugs, [](const finding_group& g) { return g.is_accepted; });
  add(bugs, 0);
  for (const std::string& note : r.notes)
    list.items.push_back({.content = paragraph("Note: " + note), .rank = 1});
  add(grouped(r, verdict::limit), 2);
  add(grouped(r, verdict::inconclusive), 3);
  const auto omitted_text = [](const std::vector<std::size_t>& ranks) {
    return "More in the report: " + joined(distinct(ranks), [&ranks](std::size_t rank) {
             return fmt::format("{} ({})", kinds.at(rank), std::ranges::count(ranks, rank));
           });
  };
  to.add_section("", false, medium::summary).add(paragraph("Audit of " + title_of(r)));
  to.add_section("", false, medium::summary)
      .add_list(std::move(list), {.level = report::priority::shortened, .note = omitted_text});
  to.conclusion.add(paragraph(answer_of(r, to.verdict), report::tone_of(to.verdict)),
                    {medium::summary});
  if (bugs.empty()) return;
  to.conclusion.add(
      {.text = "See the proof:", .command = rerun_command(r, *bugs.front().cases.front())},
      {medium::summary});
}

void add_case_row(const case_result& c, std::size_t others, report::sheet_table& to) {
  const std::string result(name_of(c.shown.is));
  to.rows.push_back({{result + acceptance_mark(c.is_accepted), tone_of(c.shown.is),
                      c.fails_audit() ? result : ""},
                     {others == 0 ? c.id : fmt::format("{} and {} more", c.id, others)},
                     {c.shown.finding.empty() ? c.title : first_line_of(c.shown.finding)}});
}

// Failures have one row per finding.
report::sheet_table cases_table(const audit_result& r, std::initializer_list<verdict> verdicts) {
  report::sheet_table table{
      "", {{"", "result", false}, {"", "case", false}, {"", "finding", false, true}}, 2};
  for (const verdict v : verdicts) {
    if (v == verdict::fail) {
      for (const finding_group& g : grouped(r, v)) {
        add_case_row(*g.cases.front(), g.cases.size() - 1, table);
      }
      continue;
    }
    for (const case_result& c : r.cases) {
      if (c.shown.is == v) add_case_row(c, 0, table);
    }
  }
  return table;
}

// A comment on a pull request has one trace for each finding.
void add_comment(const audit_result& r, bool verbose, report::sheet& to) {
  const auto add_cases = [&](const char* title, bool is_folded,
                             std::initializer_list<verdict> which) {
    report::sheet_table table = cases_table(r, which);
    if (!table.rows.empty())
      to.add_section(title, is_folded, medium::markdown).add_table(std::move(table));
  };
  add_cases("", false, {verdict::fail, verdict::inconclusive, verdict::limit});
  for (const finding_group& g : grouped(r, verdict::fail)) {
    report::sheet_section& section = to.add_section(heading_of(g), g.is_accepted, medium::markdown);
    case_result shown = *g.cases.front();
    if (g.is_accepted) shown.shown.events.clear();
    add_evidence(r, shown, usual_trace_events, section);
    add_other_cases(g, section);
  }
  add_cases("Cases that were not run", !verbose, {verdict::not_run});
  add_cases("Passed and skipped cases", !verbose, {verdict::pass, verdict::skip});
}

// The page has a folded diagram for every case that ran.
void add_page_group(const audit_result& r, const finding_group& g, report::sheet& to) {
  report::sheet_section& heading =
      to.add_section(g.finding + acceptance_mark(g.is_accepted), false, medium::html);
  heading.label = name_of(g.is);
  heading.label_shade = g.is_accepted ? report::tone::doubtful : tone_of(g.is);
  if (g.is == verdict::skip || g.is == verdict::not_run) {
    for (const case_result* c : g.cases)
      heading.add({.text = c->title, .role = text_role::fact, .label = c->id});
    return;
  }
  for (const case_result* c : g.cases) {
    if (g.is == verdict::fail && g.cases.size() > 1 && c == g.cases[1])
      to.add_section("", false, medium::html).add({"Also in:", text_role::note});
    report::sheet_section& section = to.add_section(
        c->title + acceptance_mark(c->is_accepted && !g.is_accepted), true, medium::html);
    section.label = c->id;
    section.starts_open = c == g.cases.front() && c->fails_audit();
    if (c->shown.finding != g.cases.front()->shown.finding) section.add({c->shown.finding});
    add_evidence(r, *c, report::no_limit, section);
  }
}

void add_page_conclusion(const audit_result& r, report::sheet& to) {
  to.conclusion.add({answer_of(r, to.verdict), text_role::headline}, {medium::pages});
  to.conclusion.add({summary_of(r)}, {medium::pages});
  // The answer of a complete audit has its doubt, unless it is about an error.
  if (!r.doubt.empty() && (!r.is_complete || to.verdict.is() == verdicts::grade::error))
    to.conclusion.add({doubt_of(r)}, {medium::pages});
  report::sheet_section& notes = to.add_section("", false, medium::pages);
  for (const std::string& note : r.notes) notes.add({"Note: " + note, text_role::note});
  notes.add({method_of(r), text_role::line});
  notes.add_all(report::provenance_lines(provenance_of(r)), text_role::line);
  notes.add({"FAIL is avoidable. LIMIT is inherent in this kind of lock.", text_role::note},
            {medium::html});
}

void fill_audit(const audit_result& r, bool verbose, report::sheet& to) {
  to.title = "Audit of " + title_of(r);
  to.markdown_title = "lockmark audit of " + title_of(r);
  to.is_comment = to.starts_with_conclusion = true;
  to.conclusion.cover({report::headline_id});
  if (!verbose) add_digest(r, to);
  add_log(r, verbose, to.verdict,
          to.add_section("", false, verbose ? medium::text | medium::summary : medium::text));
  add_page_conclusion(r, to);
  add_comment(r, verbose, to);
  for (const verdict is : {verdict::fail, verdict::inconclusive, verdict::limit, verdict::pass,
                           verdict::skip, verdict::not_run}) {
    for (const finding_group& g : grouped(r, is)) add_page_group(r, g, to);
  }
}

}  // namespace

report::sheet_sequence diagram_of(const case_result& c, std::size_t usual_events) {
  // In the order of event_kind.
  constexpr std::array kinds{report::step_kind::request, report::step_kind::from_server,
                             report::step_kind::call, report::step_kind::fault};
  report::sheet_sequence diagram{.usual_steps = usual_events};
  for (const trace_event& e : c.shown.events) {
    diagram.steps.push_back({e.at / std::chrono::milliseconds{1}, e.who,
                             kinds.at(std::to_underlying(e.kind)), e.text, e.reply, e.repeats,
                             e.is_proof});
  }
  return diagram;
}

report::output output_of(const audit_result& r, bool verbose) {
  const auto shared = std::make_shared<const audit_result>(r);
  return {.fill = [shared, verbose](report::sheet& to) { fill_audit(*shared, verbose, to); },
          .json =
              [shared](const verdicts::verdict& v) {
                return shared->saved_json.empty() ? audit_json(*shared, v) : shared->saved_json;
              },
          .csv = [shared](const verdicts::verdict& v) { return audit_csv(*shared, v); },
          .cases = audit_cases(r),
          .obligations = ledger_of(r)};
}

}  // namespace lockmark::audit
