// The names, notes, sentences and charts that the layouts of a comparison share.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/messages/pattern.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/footnotes.hpp"

namespace lockmark::report {

struct layout_parts {
  language in = language::english;
  bool is_running = false;
  bool names_winners = true;        // false until every run has been made
  std::set<std::string> classes{};  // the safety classes that have a winner
  std::string title{};
  sheet_section screen{.in = medium::summary};  // one table and its notes
  sheet_section tables{};                       // of the full report; the main one is first
  sheet_section notes{};                        // on those tables
  sheet_section verdict_tables{};               // follow the notes, and are also shown with --wide
  std::vector<sheet_chart> charts{};
  std::vector<std::string> conclusion{};  // sentences
  std::vector<std::string> answers{};     // the short form of the conclusion
};

// Empty parts for the language and the verdict of the sheet.
layout_parts parts_for(const sheet& s);

verdicts::verdict joint_verdict(const row_refs& rows);

// The rows of each lock and topology, in the order of their first row.
std::vector<row_refs> rows_by_lock(const std::vector<row>& rows);

// The row has results, but its later runs could not be made.
bool lacks_runs(const row& r);

struct missing_safety {
  pattern<> reason;
  pattern<arg::text> label;  // takes the name of the lock
};

class findings {
 public:
  findings(const std::vector<row>& rows, const layout_parts& form);

  const std::vector<row>& all_rows() const { return rows_; }
  // Whether some lock has rows on several topologies.
  bool has_several_topologies() const { return several_topologies_; }
  // The name in sentences and legends, with the topology if that is needed to tell rows apart.
  std::string name(const row& r) const;
  // An empty series with that name, in the color of the backend.
  chart_series series(const row& r) const;
  // Whether the lock of this row had a violation or was stuck in any scenario.
  bool has_failed(const row& r) const;

  // These return cells, and collect the notes that the cells need. `r` may be null.
  sheet_cell lock_cell(const row_refs& rows, const std::string& name);
  sheet_cell metric_cell(const row* r, std::string_view metric);
  sheet_cell exclusion_cell(const row_refs& rows) const;
  // The class, or else what is wrong.
  sheet_cell short_safety_cell(const row_refs& rows) const;
  // Appends "held, session", or the short cell for the summary. `sources` has the results behind
  // each row of the table.
  void add_safety_column(const std::vector<row_refs>& sources, sheet_table& to,
                         medium shown = medium::all) const;
  // The notes on the cells that have been made so far.
  void add_notes(sheet_section& to, medium shown = medium::all) const;

  // Names the best row by the metric in each safety class, and then the locks without a class that
  // beat them all. `subject` is like "Highest TPS". Also calls add_winner().
  void add_best(const row_refs& rows, std::string_view metric, const message& subject,
                layout_parts& to) const;
  // Adds an answer with the best row that has a safety guarantee, and a better one that has none.
  void add_winner(const row_refs& rows, std::string_view metric, const message& subject,
                  layout_parts& to) const;
  // At a fixed rate, names the rows whose attempts often fail. `setting` may be empty.
  void add_failures(const row_refs& rows, const std::string& setting, layout_parts& to) const;
  // Says what breaks each class that add_best() has named.
  void add_class_limits(layout_parts& to) const;
  void add_list(const row_refs& rows, pattern<arg::text> sentence, layout_parts& to) const;
  // Lists the locks without a safety guarantee, and says so if there was no violation.
  void add_safety(layout_parts& to) const;
  // The same, and puts the locks that failed or have no valid result before the other sentences.
  void add_verdicts(layout_parts& to) const;
  // The rows that can win, the best first.
  row_refs contenders(const row_refs& rows, const figure& f) const;

 private:
  std::string names(const row_refs& rows) const;
  // Why the lock has no safety guarantee; null if it has one.
  const missing_safety* missing_guarantee(const row& r) const;

  sheet_cell safety_cell(const row_refs& rows, bool explains_class) const;
  void add_legend(sheet_section& to, medium shown) const;
  void add_row_warnings(sheet_section& to, medium shown) const;
  std::string best_text(const row_refs& sorted, const figure& f) const;

  const std::vector<row>& rows_;
  language in_;
  bool is_running_;
  bool several_topologies_ = false;
  std::set<std::string> failed_;  // names
  std::set<std::string> tested_;
  footnotes numbered_;
  footnotes bound_causes_;
  bool has_pipelined_ = false;
  medium synced_mark_in_ = medium::none;
  bool has_bounds_ = false;
  bool has_timeouts_ = false;
  bool has_grants_beside_ = false;
  row_refs refused_;  // with a cell that shows "refused"
  std::vector<std::string> libraries_;
};

// A metric as a coordinate; nothing if it is unknown or refused, if the row is INVALID, or for a
// latency that leaves out unserved clients.
std::optional<double> coordinate(const row* r, std::string_view metric);

// Adds a point for the throughput of one row and a latency of another, if both are known.
void add_throughput_point(const row* throughput, const row* latency, std::string_view metric,
                          chart_series& to);

}  // namespace lockmark::report
