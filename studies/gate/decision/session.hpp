// A session of the gate: it takes pair after pair, and stops as soon as it can decide.
//
// Pairs form rounds, and both sides restart between rounds (samples.hpp). After every round, one
// metric that is worse ends the session as a REGRESSION. From the tenth round on, the session
// passes if every metric is acceptable (decision.hpp, pooled.hpp). If neither has happened by the
// last round, it is INCONCLUSIVE. Without a real difference, at most 0.3 % of sessions report a
// regression, over all metrics and all looks together.
//
// A candidate that is far worse in every block fails after a few rounds (large_effects.hpp).
//
// Stored runs are not paired. They are compared after every tenth round of the candidate, and any
// change in the environment since they were made is attributed to the candidate.
//
// Exact counts and violations need no statistics, so one pair decides. A server's count needs
// three.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "studies/gate/decision/decision.hpp"
#include "studies/gate/decision/pooled.hpp"
#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

inline constexpr std::size_t first_rounds = 10;
inline constexpr std::size_t most_rounds = 40;
inline constexpr std::size_t most_pairs_in_round = 4;
inline constexpr std::size_t most_pairs = most_rounds * most_pairs_in_round;
inline constexpr std::size_t least_stored = 10;     // stored runs that can fail a timing
inline constexpr double most_false_alarms = 0.003;  // of sessions, over all metrics
// Stored runs from few processes can fail only a timing that is worse by more than this.
inline constexpr double largest_lasting_difference = 0.25;
// Tolerated difference of a control that should be the same on both sides.
inline constexpr double calm = 0.05;
inline constexpr double disturbance_level = 0.01;

// Which side of each pair runs first: 'b' or 'c'. The sequential test needs a fair coin per pair.
// Only the first pair always begins with the baseline, which shows how long a block should take.
std::string order_of_sides(std::uint64_t seed, std::size_t pairs);

template <class T>
struct both_sides {
  T baseline{}, candidate{};
  LOCKMARK_FIELDS(baseline, candidate)
};

// The reported result of a metric. The two bounds of `shown` hold together with 95 %.
struct finding {
  metric of;
  decision how = decision::inconclusive;
  std::string why;  // a clause; empty if it passed
  double baseline = 0;
  double candidate = 0;  // medians over all blocks, or the pooled values
  std::size_t pairs = 0;
  bool suspicious = false;  // the estimate exceeds the tolerance
  assessment shown;
  bool is_change_known = true;   // false if both sides were only bounds in every pair
  bool is_cut_short = false;     // undecided, because something else ended the session
  std::optional<rarity> missed;  // of a pooled metric
  // The percentile falls among attempts that failed, so the side's value is only a bound.
  both_sides<bool> not_granted;
  bool may_be_larger = false;  // the change is only a lower bound
  double margin = 0;           // a PASS has to rule out this worsening; 0 if no interval decides
  LOCKMARK_FIELDS(of.name, saved_as("verdict", required(how)), or_null(why), of.exact,
                  of.higher_is_better, of.tolerated, required(baseline), required(candidate),
                  not_granted, pairs, suspicious, saved_as("assessment", shown),
                  saved_as("change_known", is_change_known),
                  saved_as("stopped_early", is_cut_short),
                  saved_as("is_lower_bound", may_be_larger), margin, saved_as("could_miss", missed))
};

struct conclusion {
  decision how = decision::inconclusive;
  std::vector<std::string> reasons;  // sentences; none for a PASS
  std::vector<std::string> notes;    // further remarks
  std::vector<finding> metrics;
  std::optional<assessment> control;
  std::uint64_t violations = 0;  // of the candidate
  std::size_t pairs = 0;         // runs of the candidate
  std::size_t rounds = 0;        // 0 in results from before there were rounds
  std::size_t stored = 0;        // runs of a stored baseline; 0: there were pairs
  // The short summary replaces these notes with a shorter text, or omits them if that is empty.
  std::map<std::string, std::string> brief_notes{};

  // For a note that describes the method, and does not qualify the verdict.
  void add_method_note(const std::string& note) { brief_notes[notes.emplace_back(note)] = ""; }
};

class session {
 public:
  // `stored`: the runs of a baseline that is not measured in pairs. REQUIRES: they come from
  // least_stored to most_ranked processes, or there are at most most_ranked runs.
  explicit session(std::vector<metric> metrics, std::vector<block> stored = {});

  // The sides are different executables. Each measures the control with its own code, so a slower
  // control is no sign of a slower machine.
  void distrust_control() { trusts_control_ = false; }

  // Takes no more pairs in the first rounds than a PASS needs.
  void prefer_speed() { prefers_speed_ = true; }

  bool wants_more() const;
  // Whether some metric was far worse for the candidate in every block so far.
  bool is_far_worse_so_far() const { return is_far_worse_; }
  std::size_t pairs() const { return pairs_; }

  // REQUIRES: wants_more(); as many values as metrics, each above 0.
  void add(pair p);
  // The same of the candidate alone. REQUIRES: a stored baseline.
  void add(block candidate);

  // Stops comparing a metric. Later blocks must not have it.
  void drop_metric(std::size_t index);

  // If this is false, the caller must restart both sides before the next pair.
  bool is_round_open() const { return is_round_open_; }
  // Ends the round early, because the sides restart anyway.
  void end_round();

  // Declares the timings worthless, for this reason (a sentence): the session ends, and is
  // inconclusive unless something exact has become worse.
  void spoil(std::string sentence);
  // Something that is a regression by itself, a sentence: the session ends.
  void fail(std::string sentence);

  // Without any pair, reports only spoil() and fail().
  conclusion conclude() const;

 private:
  // session.cpp: the rounds, and when to stop.
  std::size_t rounds() const { return all_.candidate.size(); }
  bool has_pooled_metric() const;
  bool is_round_full() const;
  void after_block();
  void look_for_large_effect();
  bool seems_worse() const;
  bool seems_slow_at_times() const;
  bool is_look() const;
  bool may_pass() const;
  bool is_final() const;
  bool is_last() const;
  metric as_compared(std::size_t index) const;
  bool is_exact_count_worse(std::size_t index) const;
  std::unique_ptr<shift_test> test_of(const metric& m, std::size_t index) const;
  decision regression_or_warning(const shift_test& test, double error) const;
  decision pooled_decision(const metric& m, std::size_t index, double error) const;
  decision timing_decision(const metric& m, std::size_t index) const;
  bool is_hopeless(const metric& m, std::size_t index) const;
  bool is_dispensable(const metric& m, std::size_t index) const;
  bool is_settled() const;

  // session_conclusion.cpp: what the session reports.
  std::string runs_text(std::size_t n) const;
  std::string doubt_about(std::size_t index) const;
  std::string slow_blocks_text(const metric& m, std::size_t index) const;
  std::string why_undecided(const finding& f, std::size_t index) const;
  std::string why_worse(const finding& f, std::size_t index) const;
  finding find_count(finding f, std::size_t index) const;
  finding find(std::size_t index) const;
  void add_finding(std::size_t index, conclusion& c) const;
  std::optional<assessment> control(bool& differs) const;
  void judge(conclusion& c, bool disturbed) const;
  void explain_early_stop(conclusion& c) const;

  std::vector<metric> metrics_;
  samples all_;
  std::size_t pairs_ = 0;
  double seconds_ = 0;  // that the candidate was measured for
  std::size_t stored_runs_ = 0;
  std::size_t stored_processes_ = 0;
  bool is_round_open_ = false;
  bool seems_worse_ = false;  // after the last complete round
  bool is_far_worse_ = true;
  std::optional<std::size_t> large_effect_;  // the metric that proved one
  bool prefers_speed_ = false;
  bool trusts_control_ = true;
  bool settled_ = false;
  std::optional<std::string> spoiled_;
  std::optional<std::string> failed_;
};

}  // namespace lockmark::gate
