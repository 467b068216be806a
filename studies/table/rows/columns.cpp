#include "studies/table/rows/columns.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>

#include "harness/analysis/cause.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/footnotes.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

constexpr std::string_view legend_of_span = "Percentiles are acquire latencies over all attempts.";
constexpr std::string_view legend =
    "\"> T\" means not granted within T, and "
    "\"-\" means unknown or too few samples. \">=\" and \"<=\" mark results limited by the load "
    "generator. Hand-off is the median time from a release to the next client's grant. Fairness is "
    "Jain's index over short windows (1 is perfectly fair).";

constexpr std::string_view legend_of_recovery =
    "Recovery is the time from the fault until another client acquires the lock. In that column, "
    "\"> T\" means that the run ended first.";

constexpr std::string_view legend_of_medians = "Each row shows the median of its runs.";
constexpr std::string_view legend_of_ranks =
    "Each row shows the median of its runs. Rows share a rank if their difference is within the "
    "run-to-run variation.";

constexpr medium on_terminal = medium::summary | medium::text;

// Columns that are at least this important stay, even if a terminal then has to split the table.
constexpr int essential_keep = 10;

struct metric_column {
  sheet_column head;
  std::function<sheet_cell(const row&)> cell;
};

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

bool has_ranks(const std::vector<row>& rows) {
  return std::ranges::any_of(rows, [](const row& r) { return r.rank.has_value(); });
}

bool of_paused_holder(const row& r) {
  return r.scenario == "holder_paused" && r.complete && r["violations"].value.has_value();
}

// What the fault showed of the row's lock, which says more than its class.
std::string paused_holder_text(const std::vector<row>& rows, const row& of, language in) {
  const auto its = std::ranges::find_if(rows, [&](const row& r) {
    return of_paused_holder(r) && r.topology == of.topology &&
           name_with_options(r) == name_with_options(of);
  });
  const std::string promised = translated(of.shown_safety(), in);
  if (its == rows.end() || its->untested) return promised;
  const bool two = *(*its)["violations"].value > 0;
  const char* const found = its->only_stale_tokens ? "stale token"
                            : two                  ? "two holders"
                            : its->stuck()         ? "STUCK"
                                                   : "safe";
  return fmt::format("{} ({})", translated(found, in), promised);
}

// Swaps a headline latency of a job that only locks with that of a job that writes.
const figure& other_span(const figure& f) {
  for (const headline_metric& m : headline_metrics) {
    if (f.name == m.of_lock) return known_figure(m.of_writes);
    if (f.name == m.of_writes) return known_figure(m.of_lock);
  }
  return f;
}

class metrics_layout {
 public:
  metrics_layout(const std::vector<row>& rows, language in, bool wide)
      : rows_(rows),
        in_(in),
        wide_(wide),
        all_write_(all_write(refs_to(rows))),
        numbered_(in) {}

  sheet_section section() {
    sheet_table table{"", {}, add_columns()};
    table.range_note = translated("Parentheses show the range of the runs.", in_);
    table.keeps_ranges = wide_;
    for (const metric_column& c : columns_) table.columns.push_back(c.head);
    for (const row& r : rows_) {
      table.row_headings.push_back(scenario_text(r, in_));
      std::vector<sheet_cell>& cells = table.rows.emplace_back();
      for (const metric_column& c : columns_) cells.push_back(c.cell(r));
    }
    sheet_section all;
    all.add_table(std::move(table));
    all.add_all(notes(), text_role::note);
    return all;
  }

 private:
  void add_text(std::string_view head, int drop_order, std::function<std::string(const row&)> text,
                medium shown = medium::all) {
    const bool may_go = drop_order > 0 && !wide_;
    columns_.push_back({{.group = "",
                         .name = translated(head, in_),
                         .is_number = head == "rank",
                         .is_prose = head == "implementation" && wide_,
                         .drop_order = may_go && drop_order < essential_keep ? drop_order : 0,
                         .may_factor = may_go,
                         .in = shown},
                        [text = std::move(text)](const row& r) { return sheet_cell{text(r)}; }});
  }

  void add_figure(const figure& f, const std::string& heading, bool has_range, medium shown) {
    const auto cell = [&f, has_range, this](const row& r) {
      const std::string grants = grants_beside(r, f);
      const bool alarms = f.of_verdict && r[f.name].value.value_or(0) > 0;
      return sheet_cell{.text = r.cell(f.name),
                        .shade = alarms ? tone::bad : tone::plain,
                        .range = !grants.empty() ? text_of(msg<"table_grants_beside">(grants), in_)
                                 : has_range     ? range_text(r, f)
                                                 : ""};
    };
    columns_.push_back({{.group = "",
                         .name = heading,
                         .drop_order = !wide_ && f.column.keep < essential_keep ? f.column.keep : 0,
                         .may_factor = !wide_ && f.q == 0 && f.name != "tps",
                         .in = shown},
                        cell});
  }

  void add_figures(bool of_verdict) {
    for (const figure& f : figures()) {
      if (f.column.head.empty() || f.of_verdict != of_verdict) continue;
      const figure& shown = all_write_ ? other_span(f) : f;
      if (f.column.if_known && !has_metric(rows_, shown.name)) continue;
      // If only some rows write, each heading names its span.
      const bool writes =
          f.from == source::writes ? all_write_ : std::ranges::any_of(rows_, &row::writes);
      const std::string heading = span_heading(shown, writes, in_);
      const bool has_range = shown.in == unit::rate || shown.in == unit::time;
      // Without --wide, a terminal has room only for the range of the TPS.
      const bool is_cut = has_range && !wide_ && shown.name != "tps";
      add_figure(shown, heading, has_range, is_cut ? medium::pages : medium::all);
      if (is_cut) add_figure(shown, heading, false, on_terminal);
    }
  }

  // Returns the number of key columns.
  std::size_t add_columns() {
    if (has_ranks(rows_)) {
      add_text("rank", 0, [](const row& r) { return r.rank ? std::to_string(*r.rank) : "-"; });
    }
    add_text("lock", 0, [this](const row& r) {
      if (!r.has_unserved_clients()) return name_with_options(r);
      return text_of(msg<"table_unserved_mark">(name_with_options(r), r.cell("unserved_clients")),
                     in_);
    });
    const std::size_t keys = columns_.size() + (has_several_topologies(rows_) ? 1 : 0);
    add_text("cluster mode", 2, [](const row& r) { return or_dash(r.topology); });
    add_text(
        "implementation", 1, [](const row& r) { return or_dash(r.implementation.summary); },
        on_terminal | medium::markdown);
    add_text(
        "scenario", 0, [this](const row& r) { return scenario_text(r, in_); }, medium::markdown);
    add_figures(false);
    const bool has_paused = std::ranges::any_of(rows_, of_paused_holder);
    const auto paused = [this](const row& r) { return paused_holder_text(rows_, r, in_); };
    const auto safety = [this](const row& r) { return translated(r.shown_safety(), in_); };
    if (has_paused) add_text("holder paused", essential_keep, paused, on_terminal);
    add_text("safety", essential_keep, safety, has_paused ? medium::pages : medium::all);
    add_text("durability", 2, [this](const row& r) {
      return translated(or_dash(durability::for_people(r.durability)), in_);
    });
    add_figures(true);
    const auto state = [this](const row& r) {
      const std::string text = state_text(r);
      return sheet_cell{translated(text, in_) + numbered_.mark(r.reasons),
                        text == "yes" ? tone::plain : tone_of(r.verdict())};
    };
    columns_.push_back({{"", translated("valid", in_), false}, state});
    return keys;
  }

  std::vector<std::string> notes() const {
    const std::string span = all_write_ ? text_of(msg<"table_operation_columns">(), in_)
                                        : translated(legend_of_span, in_);
    std::vector<std::string> all{span + (in_ == language::chinese ? "" : " ") +
                                 translated(legend, in_)};
    std::vector<std::string> copies;
    for (const row& r : rows_) {
      if (!r.reimplements.empty()) copies.push_back(r.lock);
    }
    if (!copies.empty())
      all.push_back(text_of(msg<"table_reimplemented_rows">(joined(distinct(copies))), in_));
    if (const std::string databases = databases_of(rows_); !databases.empty())
      all.push_back(text_of(msg<"table_writes_columns">(databases), in_));
    if (std::ranges::any_of(rows_, [](const row& r) { return r["sold_out"].value > 0; }))
      all.push_back(text_of(msg<"table_sold_out">(), in_));
    for (const auto& [note, mark] : {std::pair{msg<"table_pipelined_rows">, &row::is_pipelined},
                                     std::pair{msg<"table_synced_rows">, &row::syncs_to_disk}}) {
      std::vector<std::string> marked;
      for (const row& r : rows_) {
        if (r.*mark != true) continue;
        const auto differs = [&r, its = mark](const row& other) {
          return other.*its == false && name_with_options(other) == name_with_options(r);
        };
        marked.push_back(name_with_options(r) +
                         (std::ranges::any_of(rows_, differs)
                              ? fmt::format(" ({}, {})", r.topology, scenario_text(r, in_))
                              : ""));
      }
      if (!marked.empty()) all.push_back(text_of(note(joined(distinct(marked))), in_));
    }
    if (std::ranges::any_of(rows_, &row::has_unserved_clients))
      all.push_back(sentence_of(msg<"table_unserved_note">(), in_));
    if (std::ranges::any_of(rows_, has_refused_percentile)) {
      all.push_back(text_of(msg<"table_refused">(), in_));
    }
    const auto refuses = [](const row& r) { return r["p50"].refused; };
    if (std::ranges::any_of(rows_, refuses) && !std::ranges::all_of(rows_, refuses)) {
      all.push_back(text_of(msg<"table_refusing_loses">(), in_));
    }
    for (const row& r : rows_) {
      if (has_refused_percentile(r)) all.push_back(text_of(grants_note(r, rows_), in_));
    }
    if (has_metric(rows_, "recovery")) all.push_back(translated(legend_of_recovery, in_));
    if (std::ranges::any_of(rows_, [](const row& r) { return !r.runs.empty(); })) {
      all.push_back(translated(has_ranks(rows_) ? legend_of_ranks : legend_of_medians, in_));
    }
    all.append_range(numbered_.numbered());
    return all;
  }

  const std::vector<row>& rows_;
  language in_;
  bool wide_;
  bool all_write_;
  footnotes numbered_;
  std::vector<metric_column> columns_;
};

sheet_table tps_table(const std::vector<row>& rows, const std::string& scenario, language in) {
  const std::vector<std::string> topologies = distinct(rows, &row::topology);
  sheet_table table{text_of(msg<"tps_by_lock">(translated(scenario, in)), in),
                    {{"", translated("lock", in), false}}};
  for (const std::string& topology : topologies) table.columns.push_back({"", topology});
  for (const row& r : rows) {
    if (r.scenario != scenario) continue;
    const std::string name = name_with_options(r);
    auto line =
        std::ranges::find(table.rows, name, [](const auto& cells) { return cells[0].text; });
    if (line == table.rows.end()) {
      line = table.rows.emplace(line, table.columns.size(), sheet_cell{"-"});
      line->front().text = name;
    }
    const auto column = std::ranges::find(topologies, r.topology) - topologies.begin();
    (*line)[static_cast<std::size_t>(column) + 1].text = r.cell("tps");
  }
  return table;
}

}  // namespace

sheet_section metrics_section(const std::vector<row>& rows, language in, bool wide) {
  if (rows.empty()) return {};
  return metrics_layout(rows, in, wide).section();
}

sheet_section tps_by_topology(const std::vector<row>& rows, language in) {
  sheet_section section;
  for (const std::string& scenario : distinct(rows, &row::scenario)) {
    section.add_table(tps_table(rows, scenario, in));
  }
  section.add({translated("\"-\" means that the lock was not run in that cluster mode.", in),
               text_role::note});
  return section;
}

std::string state_text(const row& r) {
  using verdicts::state;
  if (r.stuck()) return "STUCK";
  if (r.is_unmeasured()) return "not measured";
  if (r.obligations.has(verdicts::kind::limit, state::refuted)) return "FAILED";
  const verdicts::obligation* const error =
      r.obligations.find(verdicts::kind::completed, state::refuted);
  if (error != nullptr && error->cause == "server_lost") return "server lost";
  if (!r.complete) return r.failed() ? "NOT HELD" : "incomplete";
  if (!r.valid) return "INVALID";
  if (has_finding(r.reasons, finding_type::runs_left_out)) return "some INVALID";
  return r.unexpected_errors ? "errors" : "yes";
}

std::vector<std::string_view> notable_costs(const std::vector<const row*>& rows) {
  constexpr double wide_ratio = 3;
  const auto known = [&rows](std::string_view metric) {
    std::vector<double> values;
    for (const row* r : rows) {
      if (const auto value = (*r)[metric].value) values.push_back(*value);
    }
    return values;
  };
  std::vector<std::string_view> metrics;
  // Only the server counts the commands of an external client.
  const char* const commands =
      known("commands").size() < known("server_commands").size() ? "server_commands" : "commands";
  if (const std::vector<double> each = known(commands); !each.empty()) {
    const auto [least, most] = std::ranges::minmax(each);
    if (most >= run::many_commands_per_grant || most > wide_ratio * least)
      metrics.emplace_back(commands);
  }
  if (!known("data_left").empty()) metrics.emplace_back("data_left");
  return metrics;
}

std::string span_heading(const figure& f, bool writes, language in) {
  if (writes && f.from == source::response) return text_of(msg<"table_acquire">(f.name), in);
  const auto* const shown =
      std::ranges::find(headline_metrics, f.name, &headline_metric::of_writes);
  return metric_heading(writes && shown != headline_metrics.end() ? shown->name : f.name, in);
}

std::string metric_heading(std::string_view metric, language in) {
  const figure& f = known_figure(metric);
  return std::string(in == language::chinese ? f.column.chinese : f.column.head);
}

std::string scenario_text(const row& r, language in) {
  return translated(or_dash(r.scenario), in) + (r.sweep.empty() ? "" : ", " + r.sweep);
}

std::string range_text(const row& r, const figure& f) {
  const std::optional<interval>& all = r.interval_of(f);
  if (!all || r.may_be_better(f)) return "";
  return fmt::format(" ({}–{})", cell_text(f, {all->low}), cell_text(f, {all->high}));
}

std::string grants_beside(const row& r, const figure& f) {
  if (!r[f.name].censored || r[f.name].refused) return "";
  for (const auto& [all, grants] : {std::pair("p50", "granted_p50"), {"p99", "granted_p99"}}) {
    const std::string_view metric = headline_source(grants, f.from == source::writes);
    if (f.name == headline_source(all, f.from == source::writes) && r[metric].value)
      return cell_text(known_figure(metric), r[metric]);
  }
  return "";
}

bool has_several_topologies(const std::vector<row>& rows) {
  std::map<std::string, std::string> first_topology;
  return std::ranges::any_of(rows, [&](const row& r) {
    return first_topology.emplace(name_with_options(r), r.topology).first->second != r.topology;
  });
}

bool all_write(const std::vector<const row*>& rows) {
  return std::ranges::any_of(rows, &row::writes) &&
         std::ranges::all_of(rows, [](const row* r) { return r->writes() || r->is_unmeasured(); });
}

std::string latency_metric(const std::vector<const row*>& rows, std::string_view percentile) {
  return std::string(headline_source(percentile, all_write(rows)));
}

std::string databases_of(const std::vector<row>& rows) {
  std::vector<std::string> all = distinct(rows, &row::database);
  std::erase(all, "");
  return joined(all);
}

}  // namespace lockmark::report
