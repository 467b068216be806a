#include "studies/capacity/report/report_summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/output.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

using report::medium;
using report::sheet_text;
using report::text_role;
using paragraphs = std::vector<sheet_text>;

constexpr medium in_one_paragraph = medium::text | medium::markdown;

std::string headroom_sentence(const saved_study::traffic& trace) {
  const double headroom = trace.headroom.value.value_or(0);
  return fmt::format(
      "That is {:.{}f} times the traffic in the trace, which has {} from {:.0f} s to {:.0f} s.{}",
      headroom, headroom < 10 ? 2 : 1, as_rate_with_unit(trace.rate_per_s), trace.from_s,
      trace.to_s, headroom < 1 ? " There is no headroom." : "");
}

bool was_warming_up(const saved_study& study) {
  return study.answer.cause == "warm_up";
}

// Before version 1.4, there was no stated margin.
sheet_text limit_sentence(const saved_study& study) {
  const bool is_artifact =
      study.answer.cause == "failures" || study.unconfirmed.cause == "failures";
  if (was_warming_up(study) || is_artifact || study.limited_by_harness) return {""};
  const std::string range = limit_range(study);
  const number& estimate = study.estimated_limit_per_s;
  sheet_text t{estimate ? fmt::format("The limit is about {} (95 % interval: {}).",
                                      as_rate_with_unit(estimate), range)
                        : fmt::format("The limit is in the range of {}.", range)};
  t.brief = study.answer_quotes_limit ? "" : t.text;
  const double confirmed = study.confirmed_per_s().value_or(0);
  if (study.limit_per_s.value && confirmed > 0 && estimate.value_or(0) > 0) {
    t.text +=
        fmt::format(" The confirmed rate has a margin of {:.0f} %, and the plan adds no other.",
                    100 * (1 - (confirmed / estimate.value_or(0))));
  }
  return t;
}

std::string budget_sentence(const saved_search::confirmation& conclusion) {
  const double needed_s = conclusion.needed_budget_s;
  if (needed_s <= 0) return "";
  return fmt::format(
      "The confirmation had {} of the {} attempts that it needs; --budget {:.0f}m "
      "would provide them.",
      with_separators(std::to_string(conclusion.confirmation_attempts)),
      with_separators(std::to_string(conclusion.attempts_needed)), std::ceil(needed_s / 60));
}

paragraphs confirmed_sentences(const saved_study& study) {
  const bool may_be_higher = study.nothing_failed || study.limited_by_harness ||
                             study.generator_saturated || was_warming_up(study);
  paragraphs lines;
  lines.push_back({fmt::format(
      "{} sustains {}{} with {}.", study.name, may_be_higher ? "at least " : "",
      as_rate_with_unit(study.confirmed_per_s()), joined(study.objectives, {}, " and "))});
  if (study.trace.rate_per_s) lines.push_back({headroom_sentence(study.trace)});
  if (!study.nothing_failed) lines.push_back(limit_sentence(study));
  lines.push_back({budget_sentence(study.conclusion)});
  if (study.limited_by_harness) {
    lines.push_back(
        {"The load generator lacked CPU time, so the lock may sustain a higher rate. Add cores or "
         "use --agents."});
  } else if (study.generator_saturated && study.has_question()) {
    lines.push_back({"The load generator was saturated, so the lock's own limit may be higher."});
  } else if (!study.bottleneck.empty() && !study.has_question()) {
    lines.push_back({fmt::format("Bottleneck at full load: {}.", study.bottleneck)});
  }
  return lines;
}

paragraphs unconfirmed_sentences(const saved_study& study) {
  const saved_answer& why = study.unconfirmed;
  paragraphs lines;
  if (!study.has_question()) {
    lines.push_back({fmt::format("No rate has been confirmed for {} with {}.", study.name,
                                 joined(study.objectives, {}, " and "))});
  }
  if (!why.verdict.empty() && why.reason != study.answer.reason)
    lines.push_back({.text = why.reason + " " + why.fix, .brief = why.reason});
  if (study.limit_per_s.value) lines.push_back(limit_sentence(study));
  return lines;
}

// What the search found, whatever the wanted rate. The summary omits a paragraph whose brief form
// is empty.
paragraphs measured_sentences(const saved_study& study) {
  paragraphs lines;
  if (study.has_lock_failed()) {
    lines.push_back({study.name + " failed, so it has no capacity to plan with."});
    lines.push_back({study.lock_failure.message});
    if (study.has_question()) lines.back().brief = "";  // the answer has the reason
  } else {
    lines = study.confirmed_per_s() ? confirmed_sentences(study) : unconfirmed_sentences(study);
  }
  if (study.has_question() && study.answer.cause == "key" &&
      study.estimated_limit_per_s.value_or(0) > study.wanted_per_s.value_or(0)) {
    lines.insert(
        lines.begin(),
        {"The following rates are too high for that key, because the search sent it too few "
         "requests to affect the percentile."});
  }
  std::erase_if(lines, [](const sheet_text& t) { return t.text.empty(); });
  return lines;
}

std::string answer_headline(const saved_study& study) {
  const std::string& verdict = study.answer.verdict;
  const char* const verb = verdict == "YES"  ? "sustains"
                           : verdict == "NO" ? "cannot sustain"
                                             : "may or may not sustain";
  return fmt::format("{}: {} {} {}.", verdict, label_of(study), verb, question_of(study));
}

// The ids of the summary's notes are their texts.
std::string note_text(const study_list& studies, const saved_study& study,
                      const std::string& note) {
  return studies.size() > 1 ? label_of(study) + ": " + note : note;
}

// HTML has it below the conclusion.
void add_workload(const saved_study& study, report::sheet& to) {
  if (!study.workload.empty()) to.conclusion.add({workload_of(study)}, {in_one_paragraph});
}

void add_answer_to_question(const saved_study& study, report::sheet_section& before,
                            report::sheet& to) {
  const saved_answer& answer = study.answer;
  add_answer({answer_headline(study)},
             {.text = followed_by(answer.reason, answer.fix), .brief = answer.reason}, to);
  add_workload(study, to);
  for (const sheet_text& t : measured_sentences(study)) {
    to.conclusion.add(t, {medium::full});
    if (t.brief != "") before.add(t, {medium::summary});
  }
  add_next_step(answer, to);
  const int status_of_answer = answer.verdict == "NO" ? 1 : answer.verdict == "YES" ? 0 : 3;
  if (const int status = to.verdict.exit_status(); status != 0 && status != status_of_answer) {
    to.conclusion.add(
        {to.verdict.headline(), text_role::headline, report::tone_of(to.verdict)},
        {.in = medium::summary, .covers = {report::id_of(to.verdict.findings().front())}});
  }
}

void add_highest_rate(const saved_study& study, report::sheet& to) {
  paragraphs lines = measured_sentences(study);
  sheet_text& headline = lines.front();
  headline.role = text_role::headline;
  headline.shade = report::tone_of(to.verdict);
  if (to.verdict.exit_status() != 0) headline.brief = to.verdict.word() + ": " + headline.text;
  for (const sheet_text& t : lines)
    to.conclusion.add(t, {t.brief == "" ? medium::full : medium::all});
  add_workload(study, to);
  add_next_step(study.unconfirmed, to);
  cover_quoted({headline.text, study.lock_failure.message, study.unconfirmed.fix}, medium::all,
               {study}, to);
}

}  // namespace

std::string label_of(const saved_study& study) {
  return study.name + " on " + study.topology;
}

std::string setup_of(const saved_study& study) {
  std::string setup = fmt::format("job {} on {}", study.scenario, study.target);
  if (!study.clients || *study.clients == 0) return setup;
  return fmt::format("{}, with {}", setup, counted(*study.clients, "client"));
}

std::string question_of(const saved_study& study) {
  return as_rate_with_unit(study.wanted_per_s) + " with " + joined(study.objectives, {}, " and ");
}

std::string workload_of(const saved_study& study) {
  return study.workload.empty() ? "" : "Workload: " + study.workload + ".";
}

std::vector<std::string> summary_of(const saved_study& study) {
  std::vector<std::string> lines;
  if (study.has_question()) {
    lines = {answer_headline(study) + " " + followed_by(study.answer.reason, study.answer.fix),
             workload_of(study)};
  }
  for (const sheet_text& t : measured_sentences(study)) lines.push_back(t.text);
  if (!study.has_question()) lines.push_back(workload_of(study));
  std::erase(lines, "");
  return lines;
}

std::string plan_name(const saved_plan_line& line) {
  if (line.known.unit == "cluster") return "clusters like this one";
  return line.name == "distance from the edge" ? "headroom" : line.name;
}

std::string plan_value(const saved_plan_line& line) {
  const bool are_several = line.known.servers.is_number() && line.known.servers != 1;
  const char* const kind = line.known.is_upper_bound ? "at most " : are_several ? "about " : "";
  return line.value.empty() ? "-" : kind + line.shown_value;
}

bool is_from_invalid_run(const saved_study& study, const saved_figure& figure) {
  return !figure.runs.empty() && std::ranges::count(study.invalid_runs, figure.runs.front()) > 0;
}

void add_conclusion(const saved_study& study, report::sheet& to) {
  report::sheet_section& before = to.add_section("", false, medium::summary | medium::html);
  if (!study.workload.empty()) {
    before.add({workload_of(study)}, {medium::summary});
    before.add({workload_of(study), text_role::note}, {medium::html});
  }
  study.has_question() ? add_answer_to_question(study, before, to) : add_highest_rate(study, to);
  add_summary_notes({study}, to);
  to.conclusion.add_all(study.notes, text_role::paragraph, {medium::full});
  cover_quoted({study.answer.reason, study.answer.fix, study.unconfirmed.reason}, medium::all,
               {study}, to);
  cover_quoted(study.notes, medium::full, {study}, to);
  cover_quoted({study.lock_failure.message}, medium::full, {study}, to);
}

void add_answer(const sheet_text& headline, const sheet_text& reason, report::sheet& to) {
  sheet_text first = headline;
  first.role = text_role::headline;
  first.shade = report::tone_of(to.verdict);
  const report::placement apart{medium::summary | medium::html};
  to.conclusion.add(first, apart);
  if (!reason.text.empty()) to.conclusion.add(reason, apart);
  first.text = followed_by(first.text, reason.text);
  to.conclusion.add(first, {in_one_paragraph});
}

void add_next_step(const saved_answer& answer, report::sheet& to, const std::string& lead) {
  if (!answer.fix.empty()) to.conclusion.add({lead + ": " + answer.fix}, {medium::summary});
}

void add_summary_notes(const study_list& studies, report::sheet& to) {
  constexpr std::size_t most_notes = 3;
  report::sheet_list notes;
  for (const verdicts::obligation& o : to.verdict.findings())
    notes.items.push_back({{verdicts::sentence_of(o), text_role::item}, report::id_of(o)});
  for (const saved_study& study : studies) {
    // An early end is a finding too.
    const auto early_end =
        study.ended_early.transform([](const auto& end) { return ended_early_note(end.why); });
    for (const std::string& note : study.notes) {
      if (note == early_end) continue;
      const std::string text = note_text(studies, study, note);
      notes.items.push_back({{text, text_role::item}, text});
    }
  }
  to.sections.back().add_list(std::move(notes), {.in = medium::summary, .most = most_notes});
}

void cover_quoted(const std::vector<std::string>& saved, medium in, const study_list& studies,
                  report::sheet& to) {
  const auto is_quoted = [&saved](const std::string& fact) {
    return !fact.empty() &&
           std::ranges::any_of(saved, [&](const auto& s) { return s.contains(fact); });
  };
  std::vector<std::string> ids;
  for (const verdicts::obligation& o : to.verdict.findings()) {
    if (is_quoted(text_of(o.why))) ids.push_back(report::id_of(o));
  }
  for (const saved_study& study : studies) {
    for (const std::string& note : study.notes) {
      if (is_quoted(note)) ids.push_back(note_text(studies, study, note));
    }
  }
  to.conclusion.cover(std::move(ids), in);
}

}  // namespace lockmark::capacity
