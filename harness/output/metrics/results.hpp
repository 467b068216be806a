// The results of one command as metrics: its finished runs, its rows and its conclusion.
//
// Unlike the metrics of the current run, they stay exported until the command ends. States are
// numeric codes instead of labels, so a changed verdict leaves no old series in Prometheus.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/output/metrics/family_builder.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::metrics {

// Beyond these limits, the oldest entries are dropped, beginning with those that did not fail.
inline constexpr std::size_t most_finished_runs = 128;
inline constexpr std::size_t most_rows = 256;

// Turns the JSON document of a command into metrics.
using conclusion_writer = void (*)(const nlohmann::ordered_json& document, family_builder& out);

struct session {
  std::string command;  // "table"
  std::string id;
  std::int64_t started_wall_ns = 0;
  conclusion_writer add_conclusion = nullptr;
};

// The results of a run that its row lacks.
struct run_details {
  std::optional<double> outage_s{};
  std::map<std::string, std::uint64_t> violations_by_kind{};
};

class command_results {
 public:
  explicit command_results(session of) : session_(std::move(of)) {}

  // Runs with the same `row_name` are repeats, and a run replaces an earlier one with the same
  // `repetition` in its row. Adding the same run again has no effect.
  void add_run(const std::string& row_name, std::uint64_t repetition, report::row run,
               run_details details = {});
  void mark_as_bound(const std::string& row_name);
  // A run of this row could not be made, so the row is exported as incomplete.
  void add_row(const std::string& row_name, const std::string& scenario, const std::string& why,
               verdicts::kind of = verdicts::kind::completed);
  // The document for session::add_conclusion.
  void set_conclusion(nlohmann::ordered_json document) { conclusion_ = std::move(document); }
  void set_verdict(verdicts::verdict v) { verdict_ = std::move(v); }
  void set_finished() { is_finished_ = true; }

  // The runs of a capacity search or a gate are parts of one result, and form no rows.
  bool has_conclusion() const { return session_.add_conclusion != nullptr; }
  families exported() const;

 private:
  struct entry {
    std::string row_name;
    report::row values;
    std::uint64_t sequence = 0;  // higher is newer
    run_details details{};
    std::map<std::uint64_t, report::row> repeats{};  // only in a row
    verdicts::ledger errors{};                       // of the runs that could not be made
    bool lacks_runs = false;  // a run of the row could not be made or did not finish
  };

  void add_runs_to(family_builder& out) const;
  void add_rows_to(family_builder& out) const;

  session session_;
  std::set<std::string> run_names_;
  std::array<std::uint64_t, 5> runs_by_verdict_{};
  std::vector<entry> runs_;
  std::map<std::string, entry> rows_;
  std::uint64_t sequence_ = 0;
  nlohmann::ordered_json conclusion_;
  verdicts::verdict verdict_ = verdicts::conclude({});
  bool is_finished_ = false;
};

}  // namespace lockmark::metrics
