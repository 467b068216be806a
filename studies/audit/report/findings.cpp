// Groups the cases of an audit into findings.
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <span>
#include <tuple>
#include <utility>

#include "harness/base/lists.hpp"
#include "studies/audit/model/checker.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

bool is_same_finding(const attempt& a, const attempt& b) {
  if (a.unmet_premise != b.unmet_premise) return false;
  if (a.is != verdict::fail || (a.cause.empty() && b.cause.empty())) return a.finding == b.finding;
  return a.cause == b.cause;
}

// How much a reader must follow: the steps of the faults, how many seconds they last, and the
// clients. The last intervention in a trace is the violation itself.
auto complexity_of(const case_result& c) {
  const std::vector<trace_event>& events = c.shown.events;
  std::vector<duration> faults;
  for (const trace_event& e : events) {
    if (e.kind == event_kind::intervention) faults.push_back(e.at);
  }
  if (!faults.empty()) faults.pop_back();
  const auto seconds =
      faults.empty() ? 0 : (faults.back() - faults.front()) / std::chrono::seconds{1};
  // In a race, the audit only chooses an order of requests, and nothing breaks.
  const bool breaks_something = !faults.empty() && c.id.find(".race.") == std::string::npos;
  return std::tuple{breaks_something, c.id.starts_with("generated."), faults.size(), seconds,
                    distinct(events, &trace_event::who).size()};
}

// A finding is headed by its simplest case among those that always break its most serious rule. An
// empty trace proves nothing, however short it is. Between traces of about the same length, the
// case that failed more often wins.
auto rank_as_example(const case_result* c) {
  const attempt& shown = c->shown;
  const auto severity = std::ranges::find_first_of(rule_names, shown.rules) - rule_names.begin();
  return std::tuple{c->is_accepted,
                    severity,
                    c->failures < c->attempts,
                    shown.events.empty(),
                    complexity_of(*c),
                    std::bit_width(shown.events.size()),
                    -std::int64_t{c->failures},
                    shown.events.size()};
}

// "a.b.1, a.b.2, a.c.1" becomes "a.b.1-2, a.c.1".
std::string id_list(std::span<const case_result* const> cases) {
  const auto split = [](const std::string& id) {
    const auto dot = id.rfind('.');
    const std::size_t digits = id.size() - (dot + 1);
    const bool is_numbered = digits > 0 && digits < 9 &&
                             id.find_first_not_of("0123456789", dot + 1) == std::string::npos;
    return std::pair{id.substr(0, dot), is_numbered ? std::stoi(id.substr(dot + 1)) : -1};
  };
  std::vector<std::string> parts;
  for (std::size_t first = 0; first < cases.size();) {
    auto last = split(cases[first]->id);
    std::size_t next = first + 1;
    for (; next < cases.size() && split(cases[next]->id) == std::pair{last.first, last.second + 1};
         ++next) {
      ++last.second;
    }
    parts.push_back(cases[first]->id + (next > first + 1 ? fmt::format("-{}", last.second) : ""));
    first = next;
  }
  return joined(parts);
}

// Two causes can have the same finding.
void tell_apart(std::vector<finding_group>& groups) {
  const auto own_finding = [](const finding_group& g) { return g.cases.front()->shown.finding; };
  for (finding_group& g : groups) {
    if (std::ranges::count(groups, own_finding(g), own_finding) < 2) continue;
    const std::string& cause = g.cases.front()->shown.cause;
    const std::string description = read_cause_description(cause);
    if (description.empty() || cause.ends_with(g.finding)) continue;
    g.finding += fmt::format(" ({})", description);
  }
}

}  // namespace

std::vector<finding_group> grouped(const audit_result& r, verdict is) {
  std::vector<finding_group> groups;
  for (const case_result& c : r.cases) {
    if (c.shown.is != is) continue;
    auto group = std::ranges::find_if(groups, [&c](const finding_group& g) {
      return is_same_finding(g.cases.front()->shown, c.shown);
    });
    if (group == groups.end()) group = groups.insert(group, {is, c.shown.finding});
    group->cases.push_back(&c);
  }
  if (is != verdict::fail) return groups;
  for (finding_group& g : groups) {
    const auto example = std::ranges::min_element(g.cases, {}, rank_as_example);
    std::rotate(g.cases.begin(), example, example + 1);
    g.finding = g.cases.front()->shown.finding;
    g.is_accepted = g.cases.front()->is_accepted;
  }
  tell_apart(groups);
  return groups;
}

std::vector<std::string> other_cases_of(const finding_group& g) {
  std::vector<const case_result*> alike;
  std::vector<const case_result*> accepted;
  for (const case_result* c : std::span(g.cases).subspan(1)) {
    (c->is_accepted && !g.is_accepted ? accepted : alike).push_back(c);
  }
  std::vector<std::string> lines;
  if (!alike.empty()) lines.push_back("Also in " + id_list(alike));
  if (!accepted.empty()) lines.push_back("Accepted in " + id_list(accepted));
  return lines;
}

std::string rules_line(const case_result& c) {
  if (c.shown.rules.empty()) return "";
  return (c.shown.rules.size() == 1 ? "Broken rule: " : "Broken rules: ") + joined(c.shown.rules);
}

}  // namespace lockmark::audit
