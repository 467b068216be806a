// Absolute limits: --fail 'p99>20ms' defines when a run has failed.
//
//   FIGURE OPERATOR VALUE     figure:    p50 p90 p95 p99 p99.9 p99.99 max (acquire, response),
//                                        tps, success_rate, handoff_p50, handoff_p99,
//                                        commands, round_trips (per acquire), violations,
//                                        errors, error_rate
//                                        OPERATION.FIGURE for one operation of a mix
//                             operator:  > >= < <=
//                             value:     a duration for times ("20ms"), "100/s" for tps, "99.9%"
//                                        for success_rate and error_rate, else a number
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "harness/analysis/live.hpp"
#include "harness/job/values/problem.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::gate {

struct threshold {
  enum class comparison : std::uint8_t { above, at_least, below, at_most };

  std::string text;  // as given, without blanks
  std::string figure;
  comparison fails_if = comparison::above;
  double limit = 0;         // nanoseconds, per second, a share of 1, or a number
  bool required = false;    // the text says what has to hold, not what fails
  std::string operation{};  // empty: all attempts
  std::string qualifier{};  // precedes `figure` in messages

  std::string_view option() const { return required ? "--require" : "--fail"; }
  // "--require p99<20ms"
  std::string name() const { return std::string(option()) + " " + text; }
  // "p99" or "checkout.p99"
  std::string metric() const {
    return (operation.empty() ? "" : operation + ".") + qualifier + figure;
  }
  bool is_upper() const {
    return fails_if == comparison::above || fails_if == comparison::at_least;
  }
  bool is_broken_by(double value) const;
};

// `text`: what must not be, such as "p99>20ms"; of one that is required, what must be.
std::expected<threshold, config::problem> parse_threshold(std::string_view text,
                                                          bool required = false);

// In a job that writes, outputs show the whole operation as "p99", but a limit on p99 ends at the
// grant. Returns the limit under a name that only has that meaning, such as "acquire_p99<20ms".
threshold as_shown_for(threshold t, const report::recorded_run& run);

// The failure of a finished run: "p99 was 31.4 ms, and p99>20ms fails"; nothing if the limit holds.
// Throws usage_error for a quantile of too few attempts, and for a figure that the run does not
// have.
std::optional<std::string> broken_by(const threshold& t, const report::recorded_run& run);

// True if a run in progress cannot recover. For an upper limit of a quantile, the late attempts so
// far are too many even for the whole run, by five standard errors. For violations, one is enough.
// Other metrics, and quantiles without a constant rate, are judged at the end.
bool is_lost(const threshold& t, const run::live_view& so_far);

}  // namespace lockmark::gate
