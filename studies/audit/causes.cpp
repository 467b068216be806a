#include "studies/audit/causes.hpp"

#include <algorithm>

#include "studies/audit/model/checker.hpp"

namespace lockmark::audit {
namespace {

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

}  // namespace

void merge_causes(std::vector<case_result>& cases) {
  failed_cases all;
  for (case_result& c : cases) {
    if (c.shown.is == verdict::fail) all.push_back(&c);
  }
  merge_by_clues(all);
  merge_generated(all);
  merge_into_fault_free(all);
}

}  // namespace lockmark::audit
