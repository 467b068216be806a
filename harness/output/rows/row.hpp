// One run as one row of the comparison table.
//
// Reads run.json and computes nothing new. An INVALID or incomplete row keeps its figures, says so,
// and is never ranked.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/verdict/verdict.hpp"
#include "harness/base/messages/messages.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/rows/caveats.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/headline.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::report {

// The lowest and the highest of several runs. Of five, it holds the median of all runs there could
// be with 94 % confidence; of three with 75 %.
struct interval {
  double low = 0;
  double high = 0;
  bool operator==(const interval&) const = default;
};

// One operation of a mixed job.
struct operation_row {
  std::string name;
  reading samples, success_rate, tps, p50, p99;
  reading granted_p50{};

  // By the names of their metrics, for the exports.
  std::vector<std::pair<const char*, reading>> readings() const {
    return {{"success_rate", success_rate},
            {"tps", tps},
            {"samples", samples},
            {"p50", p50},
            {"p99", p99}};
  }
};

// How busy the parts of the system were. Each is a share, and 0 if it is unknown.
struct utilization {
  double server_cpu = 0;
  double server_disk = 0;
  double server_thread = 0;     // the one that does most of the work of a local server
  double server_core_wait = 0;  // of the time in which a local server had work
  double load_thread = 0;       // the busiest one whose delay was not measured
  double machine_cpu = 0;       // used by lockmark and the local servers together
  double scarce_cores =
      0;  // of the machine's cores, what lockmark used while threads queued for one
  double client_queues = 0;  // of the attempts' time, the wait for keys and pooled connections
};

// One short run of the search for the number of clients with the most TPS.
struct peak_trial {
  std::uint64_t clients = 0;
  std::string run{};  // empty if it could not be made
  reading tps{};
  reading p50{};
  bool is_usable = false;  // it is valid, and nearly all its attempts succeeded
};

struct lock_implementation {
  std::string summary;
  // A client's label and a write mode are options without a name.
  stored::named<std::string> options{};

  std::string options_text() const;  // " [release=del]", or nothing
  std::string text() const { return summary + options_text(); }
};

struct row {
  std::string run;                // the folder's name
  std::vector<std::string> runs;  // of several that were made one row; else empty
  std::string lock;               // the same for all of the user's own clients
  // Of the user's own client.
  std::string client_file;     // options.client
  std::string client_command;  // if a command started it instead
  std::string client_label;    // the name that it reported, if any
  std::string shown_name;      // set by named(); read it with name_of_lock()
  provenance origin;
  std::string topology;
  std::string cluster;  // the `topology` label of its metrics, which is never a URL
  lock_implementation implementation;
  std::string scenario;
  std::string sweep;         // "hold=5ms" in a table with --sweep; otherwise empty
  std::string connections;   // empty if no mode applies
  std::string reimplements;  // "Redisson" if the lock imitates that library
  // Empty unless the job writes.
  std::string write_mode;
  std::string database;  // the product and version that had the rows
  bool is_control = false;
  std::optional<message> protection;  // why the run lost no update
  std::uint64_t clients = 0;
  bool has_one_client_per_instance = false;
  // Unset if unknown; row_of leaves them unset.
  std::optional<bool> is_pipelined;
  std::optional<bool> syncs_to_disk;
  utilization busy;
  std::optional<message> server_cpu_unknown;  // the reason
  std::vector<peak_trial> trials;             // by their clients; empty if there was no search
  std::string safety_class;
  std::string durability;  // of its servers' data, as these are set; empty: not known
  bool at_rate = false;  // attempts arrived by a rate: the speed is in the waits, not in the grants
  bool complete = false;
  bool valid = false;         // false for an incomplete run
  bool fell_short = false;    // the requested experiment did not take place; see `reasons`
  bool only_noise = false;    // INVALID only because of delays in the load generator or its host
  bool bound = false;         // the harness was the limit: rates are lower, times upper bounds
  affected_metrics affected;  // by `bound`
  std::optional<message> untested;        // why the lock's verdict could not have been another one
  std::vector<message> reasons;           // of both verdicts
  std::optional<message> partly_checked;  // keys were dropped from the check; also in `reasons`
  std::string progress;  // "ok", "unconfirmed", "expected" or "stuck"; empty: not recorded
  std::optional<message> progress_note;  // about the worst key
  std::uint64_t errors = 0;
  std::string top_error;  // the most common text
  std::uint64_t top_error_count = 0;
  bool unexpected_errors = false;  // in a run without injected faults
  verdicts::ledger obligations;    // of all its runs
  bool is_of_broken_lock = false;  // set by cross_check()
  bool only_stale_tokens = false;  // there are violations, and none of them is an overlap
  std::vector<reading> values = std::vector<reading>(figures().size());  // as figures() has them
  std::vector<operation_row> operations;                                 // of `run`
  // Of a row of several runs, in the same order; empty: of one run.
  std::vector<std::optional<interval>> intervals;
  // 1 plus the number of rows that are faster beyond their intervals; unset: not ranked.
  std::optional<std::size_t> rank;

  // REQUIRES: a figure's name.
  const std::optional<interval>& interval_of(const figure& f) const;
  const reading& operator[](metric_name name) const;
  reading& operator[](metric_name name);
  std::uint64_t samples() const;
  bool is_bound(const figure& f) const { return bound && affected.includes(f); }
  bool is_bound_at(double quantile) const { return bound && affected.includes_quantile(quantile); }
  bool may_be_better(const figure& f) const {
    return is_bound(f) || (*this)[f.name].is_upper_bound;
  }
  // The value of the metric as tables show it. REQUIRES: a figure's name.
  std::string cell(metric_name name) const;
  // The row has no run, and its reasons say why.
  bool is_unmeasured() const { return run.empty() && !complete; }
  bool is_external() const;  // a shipped client or the user's own
  bool is_own_client() const;
  const std::string& client_source() const {
    return client_file.empty() ? client_command : client_file;
  }
  // The adapter protocol has no safety class, so that of the user's own client is only a default.
  bool declares_safety() const { return !is_own_client(); }
  std::string shown_safety() const {
    if (is_control) return "control";
    return declares_safety() ? safety_class : "undeclared";
  }
  bool writes() const { return !write_mode.empty(); }
  // The metric that outputs show under this name: for "p99", that of the whole operation if the job
  // writes.
  std::string_view headline(std::string_view name) const { return headline_source(name, writes()); }
  // Its latencies cover only the other clients.
  bool has_unserved_clients() const { return (*this)["unserved_clients"].value > 0; }
  // Every counted attempt succeeded, so the maximum is that of one outside the measurement.
  bool has_uncounted_max() const {
    return (*this)[headline("max")].censored && (*this)["success_rate"].value == 1;
  }
  bool has_violations() const { return (*this)["violations"].value > 0; }
  bool stuck() const { return progress == "stuck"; }
  // A violation was found, or the lock was stuck.
  bool failed() const { return stuck() || has_violations(); }

  verdicts::verdict verdict() const { return verdicts::conclude(obligations); }
  verdicts::lock_state lock_state() const { return verdicts::lock_state_of(obligations); }

  // Shows the TPS as a lower bound.
  void mark_low_peak(const message& why);

  // Records a run that is not in the medians. After an error, the row is no longer valid.
  void add_obligations(const verdicts::ledger& of_run);
};

// Whether some row has a value for the metric.
inline bool has_metric(const std::vector<row>& rows, metric_name name) {
  return std::ranges::any_of(rows, [name](const row& r) { return r[name].value.has_value(); });
}

// More than 1 % of its attempts failed.
bool often_fails(const row& r);

// Whether some percentile of the row falls among refused attempts.
bool has_refused_percentile(const row& r);

// The headline metrics for programs, and `latency_span`: "acquire" or "operation".
record headline_fields(const row& r);

// A headline percentile is only a bound, and that of the successful attempts is known.
bool needs_grants_text(const row& r);

// The latency of the successful attempts alone: "p50 1.2 ms, p99 3.4 ms", or "too few".
std::string grants_text(const row& r, std::string_view separator = ", ");

// The number of a run's violations that are stale fencing tokens without an overlap of holds.
std::uint64_t token_findings(const stored::run_record& run);

// A row with only the members that identify the lock of a run.
row lock_in(const stored::run_record& run);

// The name for people. The user's own client is named by its label, or else by its file. A shipped
// client includes the chosen version, as in exec/NAME@3.52.0.
std::string name_of_lock(const recorded_run& run);
std::string name_of_lock(const row& r);

// The options that make a lock a different one: " [indexed=false]", or nothing.
std::string options_text(const row& r);

// A lock with options counts as a separate lock: "memory/semaphore [places=2]".
std::string name_with_options(const row& r);

// Sets the `shown_name` of each row. Different clients that share a name are told apart by their
// paths.
std::vector<row> named(std::vector<row> rows);

row row_of(const recorded_run& run);

// Several runs of one thing as one row: medians, with the interval from the lowest to the highest;
// counts are sums. INVALID and incomplete runs are left out unless there are no others, and
// mentioned. `run` is the one with the median throughput. REQUIRES: at least one.
row merged(std::vector<row> repeats);

// Groups rows by scenario, in the order of each scenario's first row; within one the fastest first
// (by grants per second, at a given rate by the p99, after a fault by the recovery), then bounds,
// which are never ranked among what was measured, then INVALID rows in their given order, and
// broken locks last. Rows of several runs get ranks: rows whose intervals overlap are not told
// apart.
std::vector<row> ranked(std::vector<row> rows);

// By scenario, backend, lock and topology: backends in this order, the others in that of their
// first row. `backends`: first words of locks' names.
std::vector<row> by_backend(std::vector<row> rows, std::span<const std::string_view> backends);

}  // namespace lockmark::report
