#include "studies/capacity/report/report_summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::capacity {
namespace {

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

// Before version 1.4, the interval started at the confirmed rate and there was no stated margin.
std::string limit_sentence(const saved_study& study, bool is_brief) {
  const bool is_artifact =
      study.answer.cause == "failures" || study.unconfirmed.cause == "failures";
  if (was_warming_up(study) || is_artifact || study.limited_by_harness) return "";
  const saved_figure& limit = study.limit_per_s;
  const saved_figure& interval = limit.value ? limit : study.highest_rate_per_s;
  const std::string range = low_to_high(interval, as_rate_with_unit);
  const number& estimate = study.estimated_limit_per_s;
  const bool is_in_answer = study.answer.reason.find(range) != std::string::npos;
  if (is_brief && is_in_answer) return "";
  if (!estimate) return fmt::format("The limit is in the range of {}.", range);
  std::string text =
      fmt::format("The limit is about {} (95 % interval: {}).", as_rate_with_unit(estimate), range);
  const double confirmed = study.confirmed_per_s().value_or(0);
  if (!is_brief && limit.value && confirmed > 0 && estimate.value_or(0) > 0) {
    text += fmt::format(" The confirmed rate has a margin of {:.0f} %, and the plan adds no other.",
                        100 * (1 - (confirmed / estimate.value_or(0))));
  }
  return text;
}

std::string budget_sentence(const saved_search::confirmation& conclusion) {
  const double needed_s = conclusion.needed_budget_s;
  if (needed_s <= 0) return "";
  return fmt::format(
      "The confirmation had {} of the {} attempts that it needs; --budget {:.0f}m "
      "would provide them.",
      as_whole_number(conclusion.confirmation_attempts),
      as_whole_number(conclusion.attempts_needed), std::ceil(needed_s / 60));
}

std::vector<std::string> confirmed_sentences(const saved_study& study, bool is_brief) {
  const bool may_be_higher = study.nothing_failed || study.limited_by_harness ||
                             study.generator_saturated || was_warming_up(study);
  std::vector<std::string> lines{fmt::format(
      "{} sustains {}{} with {}.", study.name, may_be_higher ? "at least " : "",
      as_rate_with_unit(study.confirmed_per_s()), joined(study.objectives, {}, " and "))};
  if (study.trace.rate_per_s) lines.push_back(headroom_sentence(study.trace));
  if (!study.nothing_failed) lines.push_back(limit_sentence(study, is_brief));
  lines.push_back(budget_sentence(study.conclusion));
  if (study.limited_by_harness) {
    lines.emplace_back(
        "The load generator lacked CPU time, so the lock may sustain a higher rate. Add cores or "
        "use --agents.");
  } else if (study.generator_saturated && study.has_question()) {
    lines.emplace_back("The load generator was saturated, so the lock's own limit may be higher.");
  } else if (!study.bottleneck.empty() && !study.has_question()) {
    lines.push_back(fmt::format("Bottleneck at full load: {}.", study.bottleneck));
  }
  return lines;
}

// What the search found, whatever the wanted rate.
std::vector<std::string> measured_sentences(const saved_study& study, bool is_brief) {
  const std::string& name = study.name;
  if (study.has_lock_failed()) {
    std::string failed = fmt::format("{} failed, so it has no capacity to plan with.", name);
    if (is_brief && study.has_question()) return {failed};  // the answer has the reason
    return {failed, study.lock_failure.message};
  }
  if (study.confirmed_per_s()) return confirmed_sentences(study, is_brief);
  const saved_answer& why = study.unconfirmed;
  std::vector<std::string> lines;
  if (!study.has_question()) {
    lines.push_back(fmt::format("No rate has been confirmed for {} with {}.", name,
                                joined(study.objectives, {}, " and ")));
  }
  if (!why.verdict.empty() && why.reason != study.answer.reason) {
    lines.push_back(why.reason + (is_brief ? "" : " " + why.fix));
  }
  if (study.limit_per_s.value) lines.push_back(limit_sentence(study, is_brief));
  return lines;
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

std::vector<std::string> summary_of(const saved_study& study, bool is_brief) {
  std::vector<std::string> lines = measured_sentences(study, is_brief);
  const std::string& verdict = study.answer.verdict;
  if (verdict.empty()) {
    lines.push_back(workload_of(study));
  } else {
    const saved_answer& answer = study.answer;
    const char* const verb = verdict == "YES"  ? "sustains"
                             : verdict == "NO" ? "cannot sustain"
                                               : "may or may not sustain";
    const std::string fix = is_brief ? "" : answer.fix;
    if (answer.cause == "key" &&
        study.estimated_limit_per_s.value_or(0) > study.wanted_per_s.value_or(0)) {
      lines.insert(
          lines.begin(),
          "The following rates are too high for that key, because the search sent it too few "
          "requests to affect the percentile.");
    }
    lines.insert(lines.begin(),
                 {fmt::format("{}: {} {} {}. {}{}", verdict, label_of(study), verb,
                              question_of(study), answer.reason, fix.empty() ? "" : " " + fix),
                  workload_of(study)});
  }
  std::erase(lines, "");
  return lines;
}

std::string plan_name(const saved_plan_line& line) {
  if (line.data.unit == "cluster") return "clusters like this one";
  return line.name == "distance from the edge" ? "headroom" : line.name;
}

std::string plan_value(const saved_plan_line& line) {
  const bool are_several = line.data.servers.is_number() && line.data.servers != 1;
  const char* const kind = line.data.is_upper_bound ? "at most " : are_several ? "about " : "";
  return line.value.empty() ? "-" : kind + with_grouped_digits(line.value);
}

bool is_from_invalid_run(const saved_study& study, const saved_figure& figure) {
  return !figure.runs.empty() && std::ranges::count(study.invalid_runs, figure.runs.front()) > 0;
}

void add_answer(const saved_study& study, const std::string& text, report::sheet& to) {
  const std::string question = question_of(study) + ". ";
  const bool is_split = to.is_brief || to.made_for == report::medium::html;
  const std::size_t at = is_split ? text.find(question) : text.npos;
  const std::size_t end = at == text.npos ? text.size() : at + question.size() - 1;
  to.conclusion.add(
      {text.substr(0, end), report::text_role::headline, report::tone_of(to.verdict)});
  if (end < text.size()) to.conclusion.add({text.substr(end + 1)});
}

}  // namespace lockmark::capacity
