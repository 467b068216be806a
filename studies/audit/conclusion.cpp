#include "studies/audit/conclusion.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/base/strings.hpp"
#include "studies/audit/generated/sequence_id.hpp"

namespace lockmark::audit {
namespace {

// A pass needs a verdict for at least nine cases in ten.
constexpr std::ptrdiff_t cases_per_inconclusive = 10;
constexpr std::ptrdiff_t cases_per_missed_fault = 4;

case_result result_of_entry(const case_entry& e) {
  case_result one{.id = e.which.id, .title = e.which.title, .took = e.took};
  if (!e.which.skip_reason.empty()) {
    one.shown = {verdict::skip, e.which.skip_reason};
    one.shown.unmet_premise = e.which.unmet_premise;
  } else if (!e.can_run() && e.is_done) {
    one.shown = {verdict::inconclusive, e.which.doubt};
  } else if (e.is_done || e.attempts.is_confirmed()) {
    e.attempts.conclude(one);
  } else if (e.attempts.has_failed()) {
    one.shown = {verdict::inconclusive,
                 "the audit was stopped before it confirmed this: " + e.attempts.failure().finding};
  } else {
    one.shown = {verdict::not_run, "the audit was stopped first"};
  }
  if (e.shrunk) {
    one.shown.finding = e.shrunk->finding;
    one.shown.cause = e.shrunk->cause;
    one.shown.clues = e.shrunk->clues;
    one.shown.is_fault_free = e.shrunk->is_fault_free;
    one.shown.events = e.shrunk->events;
  }
  if (e.generated) one.replay_id = id_of(*e.generated);
  return one;
}

using failed_cases = std::vector<case_result*>;

// Two causes are one if any of their failures share a clue.
void merge_by_clues(const failed_cases& all) {
  for (const case_result* first : all) {
    const std::vector<std::string>& clues = first->shown.clues;
    for (const case_result* second : all) {
      const std::string replaced = second->shown.cause;
      if (replaced == first->shown.cause) continue;
      if (std::ranges::find_first_of(clues, second->shown.clues) == clues.end()) continue;
      for (case_result* c : all) {
        if (c->shown.cause == replaced) c->shown.cause = first->shown.cause;
      }
    }
  }
}

// A generated sequence often reaches a known bug through other requests.
void merge_generated(const failed_cases& all) {
  for (case_result* c : all) {
    const auto has_cause = [c](const case_result* other) {
      return other->replay_id.empty() && other->shown.cause == c->shown.cause;
    };
    const auto has_finding = [c](const case_result* other) {
      return other->shown.finding == c->shown.finding;
    };
    if (std::ranges::none_of(all, has_cause))
      c->shown.cause = (*std::ranges::find_if(all, has_finding))->shown.cause;
  }
}

// A bug that needs no fault also shows under every fault, at other requests.
void merge_into_fault_free(const failed_cases& all) {
  for (const case_result* plain : all) {
    if (!plain->shown.is_fault_free) continue;
    for (case_result* other : all) {
      if (without_fault(other->shown.finding) == plain->shown.finding)
        other->shown.cause = plain->shown.cause;
    }
  }
}

// Gives the failures of one bug one cause, so that reports show them as one finding.
void merge_causes(std::vector<case_result>& cases) {
  failed_cases all;
  for (case_result& c : cases) {
    if (c.shown.is == verdict::fail) all.push_back(&c);
  }
  merge_by_clues(all);
  merge_generated(all);
  merge_into_fault_free(all);
}

void add_case_notes(audit_result& result, note_topic topic) {
  const auto has_note = [topic](const case_result& c) { return c.shown.note_about == topic; };
  const auto first = std::ranges::find_if(result.cases, has_note);
  if (first == result.cases.end()) return;
  const auto others = std::ranges::count_if(result.cases, has_note) - 1;
  result.notes.push_back(fmt::format("{} ({}{})", first->shown.note, first->id,
                                     others > 0 ? fmt::format(" and {} more", others) : ""));
}

// Adds the frequency to the findings about an error. An error that other failures hide is a note.
void add_error_counts(const std::deque<case_entry>& entries, audit_result& result) {
  struct sightings {
    error_count count;
    std::string first_case;
    std::uint64_t cases = 0;
  };
  std::map<std::string, sightings> by_cause;
  for (const case_entry& e : entries) {
    for (const auto& [cause, seen] : e.attempts.errors()) {
      sightings& all = by_cause[cause];
      if (all.cases++ == 0) all = {{seen.finding}, e.which.id, 1};
      all.count.times += seen.times;
    }
  }
  for (const auto& [cause, all] : by_cause) {
    const std::string frequency = fmt::format(
        "; thrown {} in {}", all.count.times == 1 ? "once" : counted(all.count.times, "time"),
        counted(all.cases, "case"));
    bool is_named = false;
    for (case_result& c : result.cases) {
      if (c.shown.is != verdict::fail || c.shown.cause != cause) continue;
      c.shown.finding += frequency;
      is_named = true;
    }
    if (!is_named)
      result.notes.push_back(
          fmt::format("{}{} ({})", all.count.finding, frequency, all.first_case));
  }
}

// A generated fault is aimed at random, but the others are aimed at recorded requests.
std::string doubt_about_faults(const std::vector<case_result>& all) {
  const auto was_played = [](const case_result& c) {
    return c.replay_id.empty() && c.attempts > 0;
  };
  const auto was_missed = [&was_played](const case_result& c) {
    return was_played(c) && c.shown.unmet_premise == premise::fault;
  };
  const auto played = std::ranges::count_if(all, was_played);
  const auto missed = std::ranges::count_if(all, was_missed);
  if (missed * cases_per_missed_fault <= played) return {};
  return fmt::format(
      "the fault did not strike in {} of {} cases, because the client's requests differ from call "
      "to call",
      missed, played);
}

std::string doubt_about(const std::deque<case_entry>& entries,
                        const std::vector<case_result>& all) {
  for (const case_entry& e : entries) {
    if (e.attempts.is_unexplained()) {
      return fmt::format("{} failed, but too rarely to confirm it: {}", e.which.id,
                         e.attempts.failure().finding);
    }
    if (e.attempts.is_suspect()) {
      return fmt::format(
          "{} kept failing, but the machine or the server stalled meanwhile; retry with a lower "
          "--parallel",
          e.which.id);
    }
    if (e.which.skip_reason.empty() && !e.can_run()) {
      return fmt::format("{} could not run, because {}", e.which.id, e.which.doubt);
    }
  }
  if (std::string doubt = doubt_about_faults(all); !doubt.empty()) return doubt;
  const auto is = [](const case_result& c) { return c.shown.is; };
  const auto applicable = std::ssize(all) - std::ranges::count(all, verdict::skip, is);
  if (applicable == 0) return "none of the selected cases applies to this lock";
  const auto open = std::ranges::count(all, verdict::inconclusive, is);
  const auto is_basic = [](const case_result& c) {
    return c.shown.is == verdict::inconclusive && c.id.starts_with("exclusion.");
  };
  const auto basic = std::ranges::find_if(all, is_basic);
  if (basic != all.end())
    return fmt::format("{} is inconclusive: {}", basic->id, basic->shown.finding);
  if (open * cases_per_inconclusive <= applicable) return {};
  return fmt::format("{} of {} cases are inconclusive; the first reason is: {}", open, applicable,
                     std::ranges::find(all, verdict::inconclusive, is)->shown.finding);
}

}  // namespace

void conclude_cases(const std::deque<case_entry>& entries, audit_result& result) {
  result.cases.reserve(entries.size());
  for (const case_entry& e : entries) result.cases.push_back(result_of_entry(e));
  result.is_complete = std::ranges::all_of(entries, &case_entry::is_done);
  merge_causes(result.cases);
  add_error_counts(entries, result);
  for (const note_topic topic : {note_topic::overrun, note_topic::leftover,
                                 note_topic::state_per_key, note_topic::short_timeout}) {
    add_case_notes(result, topic);
  }
  if (result.doubt.empty()) result.doubt = doubt_about(entries, result.cases);
}

}  // namespace lockmark::audit
