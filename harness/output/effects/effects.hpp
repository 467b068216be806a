// Compares the short runs of a change with those of the unchanged job, and says what helps.
//
// The runs of one round share a seed and follow each other, so their difference leaves out the
// arrivals and most of the host's drift. The interval is Student's over the rounds: of differences
// for TPS and the success rate, and of ratios for p99. A change helps only if its whole interval is
// a notable gain, which also keeps several comparisons from finding one by chance.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/base/stats/censored.hpp"

namespace lockmark::what_if {

inline constexpr std::size_t fewest_rounds = 3;
inline constexpr std::size_t most_rounds = 10;

struct relief {
  std::string id;                     // "pool"
  std::string name;                   // "a pool of 8"
  std::vector<std::string> settings;  // as for --set
};

// The headline metrics of one short run.
struct sample {
  double tps = 0;
  double success_rate = 0;
  stats::quantile_ns p99;
};

struct trial {
  relief change;
  std::vector<sample> samples{};  // one for each round
  std::string failure{};          // why it could not be measured; empty if it could
};

// The unchanged job and the trials in a random order, so that no change always follows the same
// one.
std::vector<trial*> order_of_round(trial& unchanged, std::vector<trial>& trials, std::uint64_t seed,
                                   std::size_t round);

// "raises TPS from 190 to 300, but raises p99 from 1.0 ms to 9.0 ms". Empty without a clear effect.
std::string effect_text(const stored::tried_change& c);

// REQUIRES: no more than most_rounds samples.
stored::what_if_section conclude(const std::vector<sample>& unchanged,
                                 const std::vector<trial>& trials);

}  // namespace lockmark::what_if
