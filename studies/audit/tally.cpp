#include "studies/audit/tally.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace lockmark::audit {
namespace {

constexpr std::uint32_t failures_to_report = 3;
constexpr std::uint32_t max_stalled_attempts = 4;
// Attempts without the failure, after which a case is given up.
constexpr std::uint32_t usual_misses = 3;
constexpr std::uint32_t misses_after_proof = 9;

constexpr std::size_t least_occasions = 3;
// One unnoticed stall can fail several cases at once, so failures this close count once.
constexpr duration same_occasion = std::chrono::seconds{1};
// A long search meets more accidents, so it needs more occasions.
constexpr std::size_t attempts_per_accident = 500;

}  // namespace

void tally::add(attempt done, bool during_stall) {
  const bool is_good = done.is != verdict::fail && done.is != verdict::inconclusive;
  if (is_good) {
    ++others_;
    if (others_ == 1 || done.unmet_premise.empty()) other_ = std::move(done);
  } else if (during_stall && !done.is_proof && !done.is_conclusive) {
    ++stalls_;
    has_stalled_failure_ = has_stalled_failure_ || done.is == verdict::fail;
    doubt_ = {
        verdict::inconclusive,
        "the machine or the server stalled; retry with a lower --parallel or a longer --lease",
        std::move(done.events)};
  } else if (done.is == verdict::fail) {
    // Rules that only some attempts break would make an accept file unreliable.
    const auto is_incidental = [&](const std::string& rule) {
      return failures_ > 0 && rule != done.rules.front() &&
             std::ranges::count(failure_.rules, rule) == 0;
    };
    std::vector<std::string> rules = done.rules;
    std::erase_if(rules, is_incidental);
    done.rules = std::move(rules);
    ++failures_;
    for (const auto& [cause, seen] : done.errors) {
      errors_.try_emplace(cause, seen.finding).first->second.times += seen.times;
    }
    const bool keeps_earlier = has_proof_ || (failure_.is_conclusive && !done.is_conclusive);
    if (done.is_proof || !keeps_earlier) failure_ = std::move(done);
    has_proof_ = has_proof_ || failure_.is_proof;
  } else {
    ++doubts_;
    doubt_ = std::move(done);
  }
}

std::uint32_t tally::failures_needed() const {
  if (is_known_ || failure_.is_conclusive) return 1;
  return has_proof_ && others_ + doubts_ >= usual_misses ? 2 : failures_to_report;
}

bool tally::is_confirmed() const {
  return failures_ >= failures_needed();
}

bool tally::is_stalled() const {
  return stalls_ >= max_stalled_attempts && !is_confirmed();
}

std::uint32_t tally::attempts_needed() const {
  if (is_confirmed() || stalls_ >= max_stalled_attempts) return 0;
  if (failures_ == 0) return others_ > 0 || doubts_ >= 2 ? 0 : 1;
  const std::uint32_t misses = others_ + doubts_;
  if (misses >= (has_proof_ || failures_ > 1 ? misses_after_proof : usual_misses)) return 0;
  return misses >= usual_misses ? std::min(usual_misses, misses_after_proof - misses)
                                : failures_needed() - failures_;
}

void tally::conclude(case_result& into) const {
  into.attempts = failures_ + others_ + doubts_;
  into.failures = failures_;
  if (is_confirmed()) {
    into.shown = failure_;
  } else if (failures_ > 0) {
    into.shown = {verdict::inconclusive,
                  fmt::format("failed in only {} of {} attempts: {}", failures_, into.attempts,
                              failure_.finding),
                  failure_.events};
  } else {
    into.shown = others_ > 0 ? other_ : doubt_;
  }
}

void symptom_pool::add(const std::string& case_id, const attempt& done, time_point ended) {
  ++attempts_;
  if (done.is != verdict::fail || done.may_be_slowness) return;
  sightings& seen = by_cause_[done.cause];
  seen.cases.insert(case_id);
  if (seen.occasions > 0 && ended < seen.last + same_occasion) return;
  seen.last = ended;
  ++seen.occasions;
  const std::size_t needed = least_occasions + attempts_ / attempts_per_accident;
  if (seen.cases.size() > 1 && seen.occasions >= needed) confirm(done.cause);
}

}  // namespace lockmark::audit
