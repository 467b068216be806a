// Two tables side by side, for `lockmark report A B`.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/comparison/changes.hpp"
#include "studies/table/comparison/comparison.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/short_verdict.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

std::vector<std::reference_wrapper<const figure>> compared_metrics(bool writes = true) {
  std::vector<std::reference_wrapper<const figure>> all{
      known_figure("tps"), known_figure("p50"), known_figure("p99"), known_figure("success_rate"),
      known_figure("recovery")};
  if (!writes) return all;
  for (const char* name : {"p50", "p99"})
    all.emplace_back(known_figure(headline_source(name, true)));
  return all;
}

struct table_side {
  std::string letter;
  std::string name;
  comparison table;
  const row* row_pair::* member;
};

std::string one_or_both(const std::string& a, const std::string& b) {
  return a == b ? a : a + " → " + b;
}

std::string workload_of(const comparison& c, const std::string& scenario, language in) {
  const auto found = std::ranges::find(c.workloads, scenario, &workload_text::scenario);
  return found == c.workloads.end() ? "" : joined(texts_of(found->clauses, in));
}

sheet_cell side_cell(const row& r, const figure& f) {
  return {.text = r.cell(f.name),
          .shade = r.valid ? tone::plain : tone::doubtful,
          .range = range_text(r, f)};
}

std::string row_state(const row& r, language in) {
  const bool is_usable = r.valid || r.failed();
  return translated(is_usable ? std::string(name_of(r.lock_state())) : state_text(r), in);
}

json side_json(const row* r) {
  if (r == nullptr) return nullptr;
  json side{{"lock", r->lock},         {"name", name_with_options(*r)},
            {"topology", r->topology}, {"valid", r->valid},
            {"failed", r->failed()},   {"runs", std::max<std::size_t>(1, r->runs.size())}};
  set_fields(provenance_fields(r->origin), side);
  return side;
}

record change_fields(const row_pair& p, const figure& f) {
  const auto value = [&f](const row* r) {
    return r == nullptr ? json() : value_json(f, (*r)[f.name]);
  };
  const auto end = [&f](const row* r, double interval::* which) {
    const std::optional<interval> range = r == nullptr ? std::nullopt : r->interval_of(f);
    return range ? json((*range).*which) : json();
  };
  const metric_change change = change_of(p, f);
  return {{"a", value(p.a)},
          {"a_low", end(p.a, &interval::low)},
          {"a_high", end(p.a, &interval::high)},
          {"b", value(p.b)},
          {"b_low", end(p.b, &interval::low)},
          {"b_high", end(p.b, &interval::high)},
          {"change", change.relative ? json(*change.relative) : json()},
          {"verdict", change_name(change.kind)}};
}

class two_tables {
 public:
  two_tables(table_side a, table_side b, language in)
      : sides_{std::move(a), std::move(b)}, in_(in) {
    // Names must differ across both tables too.
    std::vector<row>& first = sides_[0].table.rows;
    std::vector<row>& second = sides_[1].table.rows;
    std::vector<row> all = first;
    all.insert(all.end(), second.begin(), second.end());
    all = named(std::move(all));
    const auto middle = all.begin() + static_cast<std::ptrdiff_t>(first.size());
    first.assign(all.begin(), middle);
    second.assign(middle, all.end());
    names_topology_ = has_several_topologies(all);
    pairs_ = paired_rows(first, second);
  }
  two_tables(const two_tables&) = delete;
  two_tables& operator=(const two_tables&) = delete;

  void fill(sheet& to) const {
    to.in = in_;
    to.title = translated("Changes between two tables", in_);
    for (const table_side& side : sides_) {
      std::vector<std::string> facts = provenance_lines(provenance_of_rows(side.table.rows), in_);
      facts.insert(facts.begin(), side.name);
      to.method.push_back(text_of(msg<"closing_in">(side.letter, joined(facts, {}, "; ")), in_));
    }
    add_summary(to);
    sheet_section tables;
    const auto scenario_of = [this](const row_pair& p) { return scenario_text(p.either(), in_); };
    for (const std::string& scenario : distinct(pairs_, scenario_of)) {
      const auto its = filtered(
          pairs_, [&](const row_pair& p) { return p.is_matched() && scenario_of(p) == scenario; });
      if (!its.empty()) tables.add_table(changes_table(scenario, its));
    }
    if (!tables.blocks.empty())
      tables.add({sentence_of(msg<"sides_legend">(), in_), text_role::note});
    const medium plain = medium::text | medium::markdown;
    to.add_section("", false, plain).append(tables);
    to.add_section(translated("All changes", in_), false, medium::html).append(tables);
    for (const table_side& side : sides_) add_unmatched(side, to);
    const std::vector<std::string> sentences = conclusion();
    to.conclusion.add_all(sentences, text_role::line, {plain});
    to.add_section(translated("Findings", in_), false, medium::html)
        .add_all(sentences, text_role::line);
  }

  std::string as_json(const verdicts::verdict& v) const {
    json all{{"schema_version", "1.0"}};
    for (const table_side& side : sides_) {
      json& about = all[&side == sides_.data() ? "a" : "b"] = json{{"name", side.name}};
      set_fields(provenance_fields(provenance_of_rows(side.table.rows)), about);
    }
    all["differences"] = differences(language::english);
    all["rows"] = json::array();
    for (const row_pair& p : pairs_) {
      json one{{"a", side_json(p.a)}, {"b", side_json(p.b)}};
      set_fields(identity_fields(p), one);
      for (const figure& f : compared_metrics(p.either().writes())) {
        set_fields(change_fields(p, f), one["metrics"][std::string(f.csv)]);
      }
      all["rows"].push_back(std::move(one));
    }
    return json_document(std::move(all), v);
  }

  std::string as_csv(const verdicts::verdict& v) const {
    std::vector<record> records;
    for (const row_pair& p : pairs_) {
      for (const figure& f : compared_metrics(p.either().writes()))
        records.push_back(csv_record(p, f));
    }
    const row none;
    return csv_document(csv_record({&none, nullptr}, known_figure("tps")), records, v);
  }

  std::vector<test_case> cases() const {
    std::vector<test_case> all;
    for (const row_pair& p : pairs_) {
      test_case& c = all.emplace_back();
      c.scenario = scenario_text(p.either(), language::english);
      c.name = lock_of(p) + " on " + topology_of(p);
      add_provenance((p.b != nullptr ? p.b : p.a)->origin, c);
      const bool is_spoiled = p.b != nullptr && (p.b->failed() || !p.b->valid);
      set_result(c, verdicts::conclude(ledger_of(p)),
                 is_spoiled ? row_state(*p.b, language::english) + " in " + sides_[1].name : "");
    }
    return all;
  }

  verdicts::ledger obligations() const {
    verdicts::ledger all;
    for (const row_pair& p : pairs_) all.add(ledger_of(p), full_label(p));
    if (std::ranges::none_of(pairs_, &row_pair::is_matched)) {
      all.leave_open(verdicts::kind::no_regression, msg<"sides_no_match">());
    }
    for (const std::string& difference : differences(in_)) {
      all.refute(verdicts::kind::advisory, difference);
    }
    return all;
  }

 private:
  // B has to meet its own obligations, and must not be worse than A.
  verdicts::ledger ledger_of(const row_pair& p) const {
    using verdicts::kind;
    verdicts::ledger found = p.b != nullptr ? p.b->obligations : verdicts::ledger{};
    found.prove(kind::completed, 1);
    const std::string worse = changed_metrics(p, change_kind::worse, language::english);
    if (!p.is_matched()) {
      found.refute(kind::advisory, "only in " + sides_[p.a != nullptr ? 0 : 1].name);
    } else if (!worse.empty()) {
      found.refute(kind::no_regression, fmt::format("worse {} in {}", worse, sides_[1].name));
    } else if (has_incomparable_values(p)) {
      found.leave_open(kind::no_regression, msg<"sides_bounds">());
    } else if (p.a->valid && p.a->runs.size() > 1 && p.b->runs.size() > 1) {
      found.prove(kind::no_regression, p.b->runs.size());
    } else {
      found.leave_open(kind::advisory, "too few valid runs to tell a change from chance");
    }
    return found;
  }

  static bool has_incomparable_values(const row_pair& p) {
    return std::ranges::any_of(compared_metrics(p.either().writes()), [&p](const figure& f) {
      const change_kind kind = change_of(p, f).kind;
      return kind == change_kind::bound || kind == change_kind::invalid;
    });
  }

  static std::string lock_of(const row_pair& p) {
    if (!p.is_matched()) return name_with_options(p.either());
    return one_or_both(name_with_options(*p.a), name_with_options(*p.b));
  }

  static std::string topology_of(const row_pair& p) {
    return p.is_matched() ? one_or_both(p.a->topology, p.b->topology) : p.either().topology;
  }

  std::string label_of(const row_pair& p) const {
    const bool differs = p.is_matched() && p.a->topology != p.b->topology;
    return lock_of(p) + (names_topology_ || differs ? " (" + topology_of(p) + ")" : "");
  }

  std::string full_label(const row_pair& p) const {
    return label_of(p) + ", " + scenario_text(p.either(), in_);
  }

  static record identity_fields(const row_pair& p) {
    return {{"name", lock_of(p)},
            {"topology", topology_of(p)},
            {"scenario", p.either().scenario},
            {"sweep", text_or_null(p.either().sweep)},
            {"only_in", p.is_matched() ? json() : json(p.a != nullptr ? "a" : "b")}};
  }

  static record csv_record(const row_pair& p, const figure& f) {
    constexpr std::array<std::string_view, 10> origin_columns{
        "a_started_utc", "a_cpu", "a_server_version", "a_client_version", "a_lockmark_version",
        "b_started_utc", "b_cpu", "b_server_version", "b_client_version", "b_lockmark_version"};
    record fields = identity_fields(p);
    fields.emplace_back("metric", f.csv);
    append_fields(change_fields(p, f), fields);
    std::size_t column = 0;
    for (const row* r : {p.a, p.b}) {
      for (const auto& field : provenance_fields(r == nullptr ? provenance{} : r->origin)) {
        fields.emplace_back(origin_columns.at(column++), field.second);
      }
    }
    return fields;
  }

  // "TPS, p99"
  static std::string changed_metrics(const row_pair& p, change_kind kind, language in) {
    std::vector<std::string> heads;
    for (const figure& f : compared_metrics()) {
      if (change_of(p, f).kind == kind) heads.push_back(span_heading(f, p.either().writes(), in));
    }
    return joined(heads);
  }

  // Leaves out the metrics that no row has, and a success rate that is always 100 %.
  static bool is_informative(const figure& f, const std::vector<row_pair>& pairs) {
    const auto has_news = [&f](const row* r) {
      if (r == nullptr) return false;
      const std::optional<double> value = (*r)[f.name].value;
      return value && (f.in != unit::share || *value < 1);
    };
    return std::ranges::any_of(pairs,
                               [&](const row_pair& p) { return has_news(p.a) || has_news(p.b); });
  }

  std::string heading_of(const figure& f, const std::vector<row_pair>& pairs) const {
    return span_heading(
        f, std::ranges::all_of(pairs, [](const row_pair& p) { return p.either().writes(); }), in_);
  }

  sheet_table changes_table(const std::string& scenario, const std::vector<row_pair>& pairs) const {
    sheet_table table{scenario, {{"", translated("lock", in_), false}}};
    table.range_note = translated("Parentheses show the range of the runs.", in_);
    for (const row_pair& p : pairs) table.rows.emplace_back().push_back({label_of(p)});
    for (const figure& f : compared_metrics()) {
      if (!is_informative(f, pairs)) continue;
      for (const char* name : {"A", "B", "change"}) {
        table.columns.push_back({.group = heading_of(f, pairs),
                                 .name = translated(name, in_),
                                 .ranges_in = medium::pages});
      }
      for (std::size_t i = 0; i < pairs.size(); ++i) {
        table.rows[i].push_back(side_cell(*pairs[i].a, f));
        table.rows[i].push_back(side_cell(*pairs[i].b, f));
        table.rows[i].push_back(change_cell(change_of(pairs[i], f), in_));
      }
    }
    table.columns.push_back({"", translated("safety", in_), false});
    for (std::size_t i = 0; i < pairs.size(); ++i) {
      const row_pair& p = pairs[i];
      table.rows[i].push_back({one_or_both(row_state(*p.a, in_), row_state(*p.b, in_)),
                               p.b->failed() ? tone::bad : tone::plain});
    }
    return table;
  }

  void add_unmatched(const table_side& side, sheet& to) const {
    sheet_table table{
        text_of(msg<"sides_only_in">(side.letter), in_),
        {{"", translated("lock", in_), false}, {"", translated("scenario", in_), false}},
        2};
    table.range_note = translated("Parentheses show the range of the runs.", in_);
    const auto its = filtered(
        pairs_, [&](const row_pair& p) { return !p.is_matched() && p.*side.member != nullptr; });
    if (its.empty()) return;
    for (const row_pair& p : its) {
      table.rows.push_back({sheet_cell{label_of(p)}, sheet_cell{scenario_text(p.either(), in_)}});
    }
    for (const figure& f : compared_metrics()) {
      if (!is_informative(f, its)) continue;
      table.columns.push_back(
          {.group = "", .name = heading_of(f, its), .ranges_in = medium::pages});
      for (std::size_t i = 0; i < its.size(); ++i) {
        table.rows[i].push_back(side_cell(its[i].either(), f));
      }
    }
    table.columns.push_back({"", translated("safety", in_), false});
    for (std::size_t i = 0; i < its.size(); ++i) {
      const row& r = its[i].either();
      table.rows[i].push_back({row_state(r, in_), r.failed() ? tone::bad : tone::plain});
    }
    to.add_section("", false, medium::full).add_table(std::move(table));
  }

  // What else differs between the tables, and could explain a change.
  std::vector<std::string> differences(language in) const {
    std::vector<std::string> all;
    for (const workload_text& w : sides_[0].table.workloads) {
      const std::string a = workload_of(sides_[0].table, w.scenario, in);
      const std::string b = workload_of(sides_[1].table, w.scenario, in);
      if (a.empty() || b.empty() || a == b) continue;
      all.push_back(
          sentence_of(msg<"sides_differ_in_workload">(translated(w.scenario, in), a, b), in));
    }
    for (const auto& [differs, fact] :
         {std::pair{msg<"sides_differ_in_cpu">, &provenance::cpu},
          std::pair{msg<"sides_differ_in_servers">, &provenance::server_version}}) {
      for (const row_pair& p : pairs_) {
        if (!p.is_matched()) continue;
        const std::string& a = p.a->origin.*fact;
        const std::string& b = p.b->origin.*fact;
        if (!a.empty() && !b.empty() && a != b) all.push_back(sentence_of(differs(a, b), in));
      }
    }
    return distinct(all);
  }

  void add_summary(sheet& to) const {
    std::vector<labeled_change> changes;
    for (const row_pair& p : pairs_) {
      for (const figure& f : compared_metrics()) {
        if (p.is_matched() && is_informative(f, {p}))
          changes.push_back({full_label(p), p, &f, change_of(p, f)});
      }
    }
    const medium shown = medium::summary | medium::html;
    to.add_section("", false, shown).append(largest_changes(changes, in_));
    const auto count = [&changes](change_kind kind) {
      return std::ranges::count(changes, kind, [](const auto& c) { return c.change.kind; });
    };
    const auto gains = count(change_kind::better);
    const message counts = msg<"sides_counts">(count(change_kind::worse), gains);
    std::vector<std::string> answers{
        sentence_of(msg<"sides_names">(sides_[0].name, sides_[1].name), in_)};
    const auto has_failed = [](const table_side& side) {
      return std::ranges::any_of(side.table.rows, &row::failed);
    };
    // "0 worse" would read as good news.
    if (!has_failed(sides_[1])) answers.push_back(sentence_of(counts, in_));
    for (const table_side& side : sides_) {
      if (has_failed(side))
        answers.push_back(sentence_of(msg<"sides_any_failed">(side.letter), in_));
    }
    if (!differences(in_).empty()) answers.push_back(sentence_of(msg<"sides_differ">(), in_));
    sheet_section lines;
    lines.add_all(answers, text_role::line);
    add_short_verdict(sides_[1].table.rows, msg<"sides_none_worse">(), lines, shown, to);
  }

  std::vector<std::string> conclusion() const {
    std::vector<std::string> sentences = differences(in_);
    for (const table_side& side : sides_) {
      std::vector<std::string> failed;
      for (const row_pair& p : pairs_) {
        if (p.*side.member != nullptr && (p.*side.member)->failed())
          failed.push_back(full_label(p));
      }
      if (failed.empty()) continue;
      sentences.push_back(
          sentence_of(msg<"sides_failed">(side.letter, joined(failed, {}, "; ")), in_));
    }
    bool has_changes = false;
    for (const change_kind kind : {change_kind::worse, change_kind::better}) {
      std::vector<std::string> changed;
      for (const row_pair& p : pairs_) {
        const std::string metrics = changed_metrics(p, kind, in_);
        if (!metrics.empty()) changed.push_back(fmt::format("{} ({})", full_label(p), metrics));
      }
      if (changed.empty()) continue;
      has_changes = true;
      const auto list = kind == change_kind::worse ? msg<"sides_worse"> : msg<"sides_better">;
      sentences.push_back(sentence_of(list(joined(changed, {}, "; ")), in_));
    }
    if (!has_changes && std::ranges::none_of(pairs_, has_incomparable_values)) {
      const bool has_matches = std::ranges::any_of(pairs_, &row_pair::is_matched);
      sentences.push_back(
          sentence_of(has_matches ? msg<"sides_no_change">() : msg<"sides_no_match">(), in_));
    }
    return sentences;
  }

  std::array<table_side, 2> sides_;
  language in_;
  bool names_topology_ = false;
  std::vector<row_pair> pairs_;  // point into sides_
};

}  // namespace

output side_by_side(const comparison& a, const std::string& name_a, const comparison& b,
                    const std::string& name_b, language in) {
  const auto both = std::make_shared<const two_tables>(
      table_side{"A", name_a, a, &row_pair::a}, table_side{"B", name_b, b, &row_pair::b}, in);
  return {.fill = [both](sheet& to) { both->fill(to); },
          .json = [both](const verdicts::verdict& v) { return both->as_json(v); },
          .csv = [both](const verdicts::verdict& v) { return both->as_csv(v); },
          .cases = both->cases(),
          .obligations = both->obligations()};
}

}  // namespace lockmark::report
