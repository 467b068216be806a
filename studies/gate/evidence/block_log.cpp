#include "studies/gate/evidence/block_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/evidence/slow_candidate.hpp"

namespace lockmark::gate {

void block_log::add_used(const report::recorded_run& run) {
  ++used_;
  if (has_only_noise(run)) ++noisy_;
  if (run.content.at("verdict").at("valid") == false) ++invalid_;
  if (has_slow_pipe(run)) ++slow_pipe_;
  if (has_bounded_percentiles(run)) ++unfilled_;
}

void block_log::add_discarded(bool of_candidate, const std::string& flaw, bool may_be_the_lock) {
  discarded& side = discarded_.at(of_candidate ? 1 : 0);
  ++side.count;
  if (may_be_the_lock) ++side.suspect;
  side.last_flaw = flaw;
}

void block_log::amend(conclusion& c) const {
  if (noisy_ > 0 && c.stored == 0) {
    c.notes.push_back(fmt::format(
        "the host was noisy in {} of {} blocks{}; they count, because the random order exposes "
        "both sides to the same noise",
        noisy_, used_,
        invalid_ > 0 ? fmt::format(", and {} would be INVALID alone", invalid_) : ""));
  }
  if (slow_pipe_ > 0) {
    c.notes.push_back(fmt::format(
        "the client's IPC overhead was high in {} of {} blocks, where it counts as acquire time",
        slow_pipe_, used_));
  }
  if (unfilled_ > 0) {
    c.notes.push_back(
        fmt::format("the candidate was too slow to fill {} of its blocks, so a percentile that "
                    "lacked attempts is only a lower bound; if it is slow only while it starts, "
                    "add --set warmup=TIME",
                    unfilled_));
  }
  const auto& [baseline, candidate] = discarded_;
  for (const discarded* side : {&baseline, &candidate}) {
    if (side->count == 0) continue;
    c.notes.push_back(fmt::format("{} of the {}'s blocks {} discarded and measured again ({})",
                                  side->count, side == &baseline ? "baseline" : "candidate",
                                  side->count == 1 ? "was" : "were", side->last_flaw));
  }
  const auto usual = static_cast<double>(baseline.suspect);
  const double chance =
      1.5 * std::sqrt(2 * usual) + std::max(1.0, static_cast<double>(c.pairs) / 20);
  if (c.how<decision::inconclusive&& static_cast<double>(candidate.suspect)> usual + chance) {
    c.how = decision::inconclusive;
    c.reasons.push_back(fmt::format(
        "the candidate may fail intermittently: {} of its blocks were unusable, and {} of the "
        "baseline's",
        candidate.count, baseline.count));
  }
}

}  // namespace lockmark::gate
