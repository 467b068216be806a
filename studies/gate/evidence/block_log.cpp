#include "studies/gate/evidence/block_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/output/rows/figures.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/evidence/slow_candidate.hpp"

namespace lockmark::gate {

void block_log::add_used(const report::recorded_run& run) {
  ++used_;
  if (has_only_noise(run)) ++noisy_;
  if (run.verdict.valid == false) ++invalid_;
  if (has_slow_pipe(run)) ++slow_pipe_;
  if (run.has_bounded_percentiles) ++unfilled_;
}

void block_log::add_discarded(bool of_candidate, const std::string& flaw, bool may_be_the_lock) {
  discarded& side = discarded_.at(of_candidate ? 1 : 0);
  ++side.count;
  if (may_be_the_lock) ++side.suspect;
  side.last_flaw = flaw;
}

void block_log::add_hang(bool of_candidate, const report::recorded_run& run) {
  if (!of_candidate) {
    baseline_has_hung_ = true;
    return;
  }
  ++hangs_;
  if (run.run.complete) return;
  // Only the grants include the warm-up, in which the client may have hung.
  const auto grants =
      static_cast<std::uint64_t>(std::llround(run.cost_per_acquire.grants.value_or(0)));
  calls_before_hangs_ += std::max(2 * grants, report::calls_of(run).all);
}

// If the sides were equal, each hang would strike a side in proportion to its calls.
bool block_log::blames_candidate_for_hangs(std::uint64_t baseline_calls,
                                           std::uint64_t candidate_calls) const {
  constexpr double false_alarms = 0.001;
  const auto own = static_cast<double>(candidate_calls + calls_before_hangs_ + 1);
  const double share = own / (own + static_cast<double>(baseline_calls));
  return !baseline_has_hung_ && std::pow(share, static_cast<double>(hangs_)) <= false_alarms;
}

void block_log::amend(conclusion& c) const {
  if (noisy_ > 0 && c.stored == 0) {
    c.add_method_note(fmt::format(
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
    const std::string note = fmt::format("{} of the {}'s blocks {} discarded and measured again",
                                         side->count, side == &baseline ? "baseline" : "candidate",
                                         side->count == 1 ? "was" : "were");
    c.brief_notes[c.notes.emplace_back(fmt::format("{} ({})", note, side->last_flaw))] = note;
  }
  if (hangs_ > 0 && !baseline_has_hung_ && c.how != decision::regression) {
    c.how = decision::inconclusive;
    c.reasons.push_back(
        fmt::format("the candidate's client hung in {} of its blocks and the baseline's in none, "
                    "which is too few to rule out chance",
                    hangs_));
    return;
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
