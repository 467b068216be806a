// A session of the gate: it takes pair after pair, and stops as soon as it can decide.
//
// After every pair, one metric that is worse ends the session as a REGRESSION. From the tenth pair
// on, the session passes if every metric is acceptable (decision.hpp). If neither has happened
// after most_pairs, it is INCONCLUSIVE. Without a real difference, at most 0.3 % of sessions report
// a regression, over all metrics and all looks together.
//
// Stored runs are not paired. They are compared after every tenth run of the candidate, and any
// change in the environment since they were made is attributed to the candidate.
//
// Exact counts and violations need no statistics, so one pair decides.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "harness/gate/decision.hpp"

namespace lockmark::gate {

inline constexpr std::size_t first_pairs = 10;
inline constexpr std::size_t most_pairs = 40;
inline constexpr std::size_t least_stored = 10;     // stored runs that can fail a timing
inline constexpr double most_false_alarms = 0.003;  // of sessions, over all metrics
// Tolerated difference of a control that should be the same on both sides.
inline constexpr double calm = 0.05;
inline constexpr double disturbance_level = 0.01;

// Which side of each pair runs first: 'b' or 'c'. The sequential test needs a fair coin per pair.
std::string order_of_sides(std::uint64_t seed, std::size_t pairs);

// Why a value is only a bound.
struct value_doubt {
  bool may_be_better = false;  // the load generator was the bottleneck
  bool may_be_worse = false;   // attempts timed out
  std::string why{};           // a predicate; empty if the value was measured
};

// One run. `values` are in the order of the session's metrics.
struct block {
  std::vector<double> values;
  std::optional<double> control;  // the machine's speed without the thing compared; more: faster
  std::uint64_t violations = 0;
  // By metric. May be shorter than `values`.
  std::vector<value_doubt> doubts = {};
};

struct pair {
  block baseline;
  block candidate;
};

// The reported result of a metric. The two bounds of `shown` hold together with 95 %.
struct finding {
  metric of;
  decision how = decision::pass;
  std::string why;  // a clause; empty if it passed
  double baseline = 0;
  double candidate = 0;  // medians over all blocks
  std::size_t pairs = 0;
  bool suspicious = false;  // the estimate exceeds the tolerance
  assessment shown;
};

struct conclusion {
  decision how = decision::pass;
  std::vector<std::string> reasons;  // sentences; none for a PASS
  std::vector<std::string> notes;    // further remarks
  std::vector<finding> metrics;
  std::optional<assessment> control;
  std::uint64_t violations = 0;  // of the candidate
  std::size_t pairs = 0;         // runs of the candidate
  std::size_t stored = 0;        // runs of a stored baseline; 0: there were pairs
};

class session {
 public:
  // `stored`: runs of a baseline, at most most_ranked, if it is not measured in pairs.
  explicit session(std::vector<metric> metrics, std::vector<block> stored = {});

  bool wants_more() const;
  std::size_t pairs() const { return candidates_.size(); }

  // REQUIRES: wants_more(); as many values as metrics, each above 0.
  void add(pair p);
  // The same of the candidate alone. REQUIRES: a stored baseline.
  void add(block candidate);

  // Declares the timings worthless, for this reason (a sentence): the session ends, and is
  // inconclusive unless something exact has become worse.
  void spoil(std::string sentence);
  // Something that is a regression by itself, a sentence: the session ends.
  void fail(std::string sentence);

  // Without any pair, reports only spoil() and fail().
  conclusion conclude() const;

 private:
  std::vector<difference> differences_of(std::size_t metric) const;
  std::unique_ptr<shift_test> test_of(std::size_t metric) const;
  bool is_look() const;
  decision timing_decision(std::size_t metric, const shift_test& test) const;
  bool is_hopeless(std::size_t metric) const;
  bool is_settled() const;
  std::string doubt_about(std::size_t metric) const;
  bool is_count_worse(std::size_t metric) const;
  bool has_worse_count() const;
  finding find(std::size_t metric) const;
  std::string why_undecided(const finding& f, std::size_t metric) const;
  std::optional<assessment> control(bool& disturbed) const;
  void judge(conclusion& c, bool disturbed) const;
  std::string runs_text(std::size_t n) const;

  std::vector<metric> metrics_;
  std::vector<block> baselines_;  // of the pairs, or stored
  std::vector<block> candidates_;
  bool stored_ = false;
  bool settled_ = false;
  std::optional<std::string> spoiled_;
  std::optional<std::string> failed_;
};

}  // namespace lockmark::gate
