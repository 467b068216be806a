#include "studies/capacity/report/report_summary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/strings.hpp"
#include "harness/report/verdict_view.hpp"

namespace lockmark::capacity {
namespace {

std::string headroom_sentence(const json& trace) {
  const double headroom = real_of(look(trace, {"headroom", "value"}));
  return fmt::format(
      "That is {:.{}f} times the traffic in the trace, which has {} from {:.0f} s to {:.0f} s.{}",
      headroom, headroom < 10 ? 2 : 1, as_rate_with_unit(look(trace, {"rate_per_s"})),
      real_of(look(trace, {"from_s"})), real_of(look(trace, {"to_s"})),
      headroom < 1 ? " There is no headroom." : "");
}

bool was_warming_up(const json& study) {
  return look(study, {"answer", "cause"}) == "warm_up";
}

// Before version 1.4, the interval started at the confirmed rate and there was no stated margin.
std::string limit_sentence(const json& study, bool is_brief) {
  const bool is_artifact = look(study, {"answer", "cause"}) == "failures" ||
                           look(study, {"unconfirmed", "cause"}) == "failures";
  if (was_warming_up(study) || is_artifact || is_true(look(study, {"limited_by_harness"})))
    return "";
  const json& limit = look(study, {"limit_per_s"});
  const json& interval = limit.is_object() ? limit : look(study, {"highest_rate_per_s"});
  const std::string range = low_to_high(interval, as_rate_with_unit);
  const json& estimate = look(study, {"estimated_limit_per_s"});
  const bool is_in_answer =
      text_at(look(study, {"answer"}), "reason").find(range) != std::string::npos;
  if (is_brief && is_in_answer) return "";
  if (!estimate.is_number()) return fmt::format("The limit is in the range of {}.", range);
  std::string text =
      fmt::format("The limit is about {} (95 % interval: {}).", as_rate_with_unit(estimate), range);
  const double confirmed = real_of(look(study, {"highest_rate_per_s", "value"}));
  if (!is_brief && limit.is_object() && confirmed > 0 && real_of(estimate) > 0) {
    text += fmt::format(" The confirmed rate has a margin of {:.0f} %, and the plan adds no other.",
                        100 * (1 - (confirmed / real_of(estimate))));
  }
  return text;
}

std::string budget_sentence(const json& conclusion) {
  const double needed_s = real_of(look(conclusion, {"needed_budget_s"}));
  if (needed_s <= 0) return "";
  return fmt::format(
      "The confirmation had {} of the {} attempts that it needs; --budget {:.0f}m "
      "would provide them.",
      with_separators(text_at(conclusion, "confirmation_attempts")),
      with_separators(text_at(conclusion, "attempts_needed")), std::ceil(needed_s / 60));
}

std::vector<std::string> confirmed_sentences(const json& study, bool is_brief) {
  const auto at = [&study](const char* name) -> const json& { return look(study, {name}); };
  const bool may_be_higher = is_true(at("nothing_failed")) || is_true(at("limited_by_harness")) ||
                             is_true(at("generator_saturated")) || was_warming_up(study);
  std::vector<std::string> lines{fmt::format(
      "{} sustains {}{} with {}.", text_at(study, "name"), may_be_higher ? "at least " : "",
      as_rate_with_unit(look(study, {"highest_rate_per_s", "value"})),
      list_at(study, "objectives", " and "))};
  if (at("trace").is_object()) lines.push_back(headroom_sentence(at("trace")));
  if (!is_true(at("nothing_failed"))) lines.push_back(limit_sentence(study, is_brief));
  lines.push_back(budget_sentence(at("conclusion")));
  if (is_true(at("limited_by_harness"))) {
    lines.emplace_back(
        "The load generator lacked CPU time, so the lock may sustain a higher rate. Add cores or "
        "use --agents.");
  } else if (is_true(at("generator_saturated")) && !verdict_of(study).empty()) {
    lines.emplace_back("The load generator was saturated, so the lock's own limit may be higher.");
  } else if (const std::string bottleneck = text_at(study, "bottleneck");
             !bottleneck.empty() && verdict_of(study).empty()) {
    lines.push_back(fmt::format("Bottleneck at full load: {}.", bottleneck));
  }
  return lines;
}

// What the search found, whatever the wanted rate.
std::vector<std::string> measured_sentences(const json& study, bool is_brief) {
  const std::string name = text_at(study, "name");
  if (const json& failure = look(study, {"lock_failure"}); failure.is_object()) {
    std::string failed = fmt::format("{} failed, so it has no capacity to plan with.", name);
    if (is_brief && !verdict_of(study).empty()) return {failed};  // the answer has the reason
    return {failed, text_at(failure, "message")};
  }
  if (look(study, {"highest_rate_per_s"}).is_object()) return confirmed_sentences(study, is_brief);
  const json& why = look(study, {"unconfirmed"});
  std::vector<std::string> lines;
  if (verdict_of(study).empty()) {
    lines.push_back(fmt::format("No rate has been confirmed for {} with {}.", name,
                                list_at(study, "objectives", " and ")));
  }
  if (why.is_object() && text_at(why, "reason") != text_at(look(study, {"answer"}), "reason")) {
    lines.push_back(text_at(why, "reason") + (is_brief ? "" : " " + text_at(why, "fix")));
  }
  if (look(study, {"limit_per_s"}).is_object()) lines.push_back(limit_sentence(study, is_brief));
  return lines;
}

}  // namespace

std::string label_of(const json& study) {
  return text_at(study, "name") + " on " + text_at(study, "topology");
}

std::string setup_of(const json& study) {
  std::string setup =
      fmt::format("job {} on {}", text_at(study, "scenario"), text_at(study, "target"));
  if (real_of(look(study, {"clients"})) <= 0) return setup;
  return fmt::format("{}, with {}", setup,
                     counted(report::count_of(look(study, {"clients"})), "client"));
}

std::string verdict_of(const json& study) {
  return text_at(look(study, {"answer"}), "verdict");
}

std::string question_of(const json& study) {
  return as_rate_with_unit(look(study, {"wanted_per_s"})) + " with " +
         list_at(study, "objectives", " and ");
}

std::string workload_of(const json& study) {
  const std::string workload = text_at(study, "workload");
  return workload.empty() ? "" : "Workload: " + workload + ".";
}

std::vector<std::string> summary_of(const json& study, bool is_brief) {
  std::vector<std::string> lines = measured_sentences(study, is_brief);
  const std::string verdict = verdict_of(study);
  if (verdict.empty()) {
    lines.push_back(workload_of(study));
  } else {
    const json& answer = look(study, {"answer"});
    const char* const verb = verdict == "YES"  ? "sustains"
                             : verdict == "NO" ? "cannot sustain"
                                               : "may or may not sustain";
    const std::string fix = is_brief ? "" : text_at(answer, "fix");
    if (text_at(answer, "cause") == "key" &&
        real_of(look(study, {"estimated_limit_per_s"})) > real_of(look(study, {"wanted_per_s"}))) {
      lines.insert(
          lines.begin(),
          "The following rates are too high for that key, because the search sent it too few "
          "requests to affect the percentile.");
    }
    lines.insert(lines.begin(), {fmt::format("{}: {} {} {}. {}{}", verdict, label_of(study), verb,
                                             question_of(study), text_at(answer, "reason"),
                                             fix.empty() ? "" : " " + fix),
                                 workload_of(study)});
  }
  std::erase(lines, "");
  return lines;
}

std::string plan_name(const json& line) {
  const std::string name = text_at(line, "name");
  return name == "distance from the edge" ? "headroom" : name;
}

bool is_from_invalid_run(const json& study, const json& figure) {
  const json& invalid = look(study, {"invalid_runs"});
  const json& run = element_at(look(figure, {"runs"}), 0);
  return std::find(invalid.begin(), invalid.end(), run) != invalid.end();
}

void add_answer(const json& study, const std::string& text, report::sheet& to) {
  const std::string question = question_of(study) + ". ";
  const bool is_split = to.is_brief || to.made_for == report::medium::html;
  const std::size_t at = is_split ? text.find(question) : text.npos;
  const std::size_t end = at == text.npos ? text.size() : at + question.size() - 1;
  to.conclusion.add(
      {text.substr(0, end), report::text_role::headline, report::tone_of(to.verdict)});
  if (end < text.size()) to.conclusion.add({text.substr(end + 1)});
}

}  // namespace lockmark::capacity
