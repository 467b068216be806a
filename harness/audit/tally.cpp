#include "harness/audit/tally.hpp"

#include <fmt/format.h>

#include <utility>

namespace lockmark::audit {
namespace {

constexpr std::uint32_t failures_to_report = 3;
constexpr std::uint32_t max_stalled_attempts = 4;

}  // namespace

void tally::add(attempt done, bool during_stall) {
  const bool is_good = done.is != verdict::fail && done.is != verdict::inconclusive;
  if (is_good) {
    ++others_;
    other_ = std::move(done);
  } else if (during_stall) {
    ++stalls_;
    doubt_ = {
        verdict::inconclusive,
        "the machine or the server stalled; retry with a lower --parallel or a longer --lease",
        std::move(done.events)};
  } else if (done.is == verdict::fail) {
    ++failures_;
    failure_ = std::move(done);
  } else {
    ++doubts_;
    doubt_ = std::move(done);
  }
}

std::uint32_t tally::attempts_needed() const {
  if (failures_ >= failures_to_report || stalls_ >= max_stalled_attempts) return 0;
  if (failures_ == 0) return others_ > 0 || doubts_ >= 2 ? 0 : 1;
  return others_ + doubts_ > 2 ? 0 : failures_to_report - failures_;
}

void tally::conclude(case_result& into) const {
  into.attempts = failures_ + others_ + doubts_;
  into.failures = failures_;
  if (failures_ >= failures_to_report) {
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

}  // namespace lockmark::audit
