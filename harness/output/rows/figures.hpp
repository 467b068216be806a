// The figures of a run: one row each. Tables, CSV, JSON, the HTML report, the gate, --fail and
// claims are derived from it.
//
// To add a figure: add its value to stored::run_record, its name here and its row in figures.cpp.
// Its CSV column comes after the released ones, whose order is fixed in table.cpp. To make it a
// headline metric, also add it to headline.hpp.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {

enum class unit : std::uint8_t { time, rate, share, number, count };
// The measurement that a metric summarizes. The percentiles of one source are in order.
enum class source : std::uint8_t { other, response, writes, handoff, server };
enum class better : std::uint8_t { more, less, neither };

// A figure of one run. No value: the event did not happen, or it was not counted.
struct reading {
  std::optional<double> value{};  // times in nanoseconds, shares from 0 to 1
  bool censored = false;          // only a lower bound is known
  // The number of samples, if too few for the quantile: then it has no value.
  std::optional<std::int64_t> too_few{};
  bool refused = false;         // censored by attempts that were refused before their timeout
  bool is_upper_bound = false;  // of a recovery for which no client was waiting

  bool operator==(const reading&) const = default;
};

reading recovery_of(const stored::fault& fault);

inline constexpr auto metric_names = std::to_array<std::string_view>({"success_rate",
                                                                      "tps",
                                                                      "samples",
                                                                      "p50",
                                                                      "p90",
                                                                      "p95",
                                                                      "p99",
                                                                      "p99.9",
                                                                      "p99.99",
                                                                      "max",
                                                                      "handoff_p50",
                                                                      "handoff_p99",
                                                                      "held",
                                                                      "owner_changes",
                                                                      "fairness",
                                                                      "worst_success",
                                                                      "worst_p99",
                                                                      "commands",
                                                                      "server_commands",
                                                                      "round_trips",
                                                                      "wakeups",
                                                                      "commands_per_second",
                                                                      "violations",
                                                                      "errors",
                                                                      "error_rate",
                                                                      "overlaps_among_others",
                                                                      "late_writes_refused",
                                                                      "misjudged_without_order",
                                                                      "recovery",
                                                                      "longest_gap",
                                                                      "granted_p50",
                                                                      "granted_p99",
                                                                      "late_grants",
                                                                      "data_left",
                                                                      "operation_p50",
                                                                      "operation_p99",
                                                                      "operation_p90",
                                                                      "operation_max",
                                                                      "committed_p50",
                                                                      "committed_p99",
                                                                      "retries",
                                                                      "lost_updates",
                                                                      "oversold",
                                                                      "sold_out",
                                                                      "rejected_writes",
                                                                      "deadlocks",
                                                                      "unserved_clients",
                                                                      "server_cpu",
                                                                      "busiest_node_cpu"});

// The name of a metric. A literal that is not in metric_names does not compile.
struct metric_name {
  template <std::size_t Size>
  consteval metric_name(const char (&literal)[Size])
      : text(metric_names.at(static_cast<std::size_t>(std::ranges::find(metric_names, literal) -
                                                      metric_names.begin()))) {}
  template <class Text>
    requires(!std::is_array_v<Text> && std::is_convertible_v<Text, std::string_view>)
  metric_name(const Text& name) : text(name) {}

  std::string_view text;
};

struct figure {
  std::string_view name;   // the name in --fail and in claims
  std::string_view words;  // "commands per grant"
  unit in = unit::number;
  better is = better::neither;
  source from = source::other;
  // A percentile has `q` and `series`, and any other metric has `read`.
  double q = 0;
  const stored::latencies& (*series)(const stored::run_record&) = nullptr;
  reading (*read)(const stored::run_record&) = nullptr;
  bool is_per_run = false;  // several runs have the median of this count, and not its sum

  // Its column in tables for people; no column if `head` is empty.
  struct {
    std::string_view head{}, chinese{};
    std::string_view alias{};  // a shorter name that options accept too
    int keep = 0;              // columns with lower values are dropped first if width is short
    bool if_known = false;     // no column unless some row has a value
  } column{};
  bool of_verdict = false;  // its column is next to the verdict; above 0 is an alarm

  // Its names for programs: of a CSV column, and a JSON pointer into a row; empty: none.
  std::string_view csv{}, json{};

  // In the HTML report: a tile, and one bar per run.
  struct {
    std::string_view title{}, note{};
  } tile{};
  struct {
    std::string_view title{}, note{}, axis{};
    int most = 0;  // end of the axis; 0: as far as the bars need
  } chart{};

  // As a metric of the gate: its name there, and the acceptable relative worsening.
  struct {
    std::string_view name{};
    double tolerated = 0;
    int place = 0;         // position among them in output
    bool counted = false;  // constant if no client waits for another
  } gate{};
};

inline constexpr int always_shown = 100;

std::span<const figure> figures();

// The name that every output shows: "TPS", "success rate", "p99", "hand-off p50".
std::string metric_label(const figure& f);

// Accepts the label and every released name, such as acquire_p99 or throughput. Case, spaces,
// hyphens and underscores do not matter. Null for an unknown name.
const figure* find_figure(std::string_view name);
// REQUIRES: a figure has the name.
const figure& known_figure(metric_name name);
// "p50, p90, ..."
std::string figure_names();

reading read_figure(const figure& f, const stored::run_record& run);

// The calls of a run that ended with an error, and all its calls. Both include those that were
// retried within their attempt. Zero for a run that has no record of errors.
struct call_counts {
  std::uint64_t failed = 0;
  std::uint64_t all = 0;
};
call_counts calls_of(const stored::run_record& run);

// In a table: "1.2 ms", "> 1.0 s", "refused", "-". As a bound, ">= 1,234" and "<= 1.2 ms".
std::string cell_text(const figure& f, const reading& r, bool bound = false,
                      digit_form form = digit_form::grouped);
// On its own: "1.2 ms", "8,200/s", "52 %", "2.00".
std::string value_text(const figure& f, double value, int decimals = 2,
                       digit_form form = digit_form::grouped);
// For programs: a number, "> N", or null.
nlohmann::ordered_json value_json(const figure& f, const reading& r);

}  // namespace lockmark::report
