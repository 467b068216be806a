#include "harness/output/metrics/results.hpp"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/rows/cross_check.hpp"

namespace lockmark::metrics {
namespace {

// Indexed by verdict_code().
constexpr std::array verdict_labels{"held", "not_tested", "unknown", "stuck", "not_held"};

std::size_t verdict_code(const report::row& r) {
  return static_cast<std::size_t>(r.lock_state());
}

// Like the other codes, it is 0 for the best.
int grade_code(verdicts::grade g) {
  return static_cast<int>(verdicts::grade::pass) - static_cast<int>(g);
}

int validity_code(const report::row& r) {
  if (!r.complete) return 3;
  if (!r.valid) return 2;
  return r.bound ? 1 : 0;
}

label_list row_labels(const std::string& row_name, const report::row& r) {
  label_list all = lock_labels(r.lock, r.cluster.empty() ? r.topology : r.cluster, r.scenario);
  all.push_back({"row", row_name});
  return all;
}

// A metric that none of the `runs` has gets no series. NaN replaces a value that an earlier,
// INVALID repeat exported.
void add_headline(const report::row& r, const std::map<std::uint64_t, report::row>& runs,
                  family_builder& out) {
  for (const report::headline_metric& metric : report::headline_metrics) {
    const report::figure& f = report::known_figure(r.headline(metric.name));
    const auto has_value = [&f](const auto& run) { return run.second[f.name].value.has_value(); };
    if (!metric.field.empty() && (r[f.name].value || std::ranges::any_of(runs, has_value)))
      out.add({{"figure", std::string(metric.name)}}, exported_value(f, r[f.name]));
  }
}

}  // namespace

void command_results::add_run(const std::string& row_name, std::uint64_t repetition,
                              report::row run, run_details details) {
  if (session_.command == "faults") run.obligations = verdicts::under_faults(run.obligations);
  if (!run_names_.insert(run.run).second) return;
  ++runs_by_verdict_.at(verdict_code(run));
  if (runs_.size() == most_finished_runs) {
    const auto has_failed = [](const entry& e) { return e.values.failed(); };
    runs_.erase(std::ranges::min_element(runs_, {}, has_failed));
  }
  runs_.push_back({row_name, run, ++sequence_, std::move(details)});
  if (has_conclusion()) return;

  entry& row = rows_[row_name];
  row.row_name = row_name;
  row.sequence = sequence_;
  row.repeats[repetition] = run;
  row.lacks_runs = row.lacks_runs || !run.complete;
  row.values = report::merged({std::from_range, std::views::values(row.repeats)});
  row.values.add_obligations(row.errors);
}

void command_results::mark_as_bound(const std::string& row_name) {
  if (const auto row = rows_.find(row_name); row != rows_.end()) row->second.values.bound = true;
}

void command_results::add_row(const std::string& row_name, const std::string& scenario,
                              const std::string& why, verdicts::kind of) {
  if (has_conclusion()) return;
  entry& row = rows_[row_name];
  row.row_name = row_name;
  row.sequence = ++sequence_;
  row.lacks_runs = true;
  row.errors = verdicts::ledger_of_error(why, of);
  row.values.add_obligations(row.errors);
  if (row.repeats.empty()) row.values.scenario = scenario;
}

void command_results::add_runs_to(family_builder& out) const {
  for (const entry& run : runs_) {
    label_list subject = row_labels(run.row_name, run.values);
    subject.push_back({"run", run.values.run});
    out.set_subject(std::move(subject));
    out.gauge("lockmark_finished_run_verdict", "Verdict code of a finished run.");
    out.add({}, verdict_code(run.values));
    out.gauge("lockmark_finished_run_grade", "Grade code of a finished run.");
    out.add({}, grade_code(run.values.verdict().is()));
    out.gauge("lockmark_finished_run_validity", "Validity code of a finished run.");
    out.add({}, validity_code(run.values));
    out.gauge("lockmark_finished_run_figure",
              "Main results of a finished run: tps, success_rate, p50, p99, violations, "
              "longest_gap and outage.");
    for (const char* name : {"tps", "success_rate", "p50", "p99", "violations", "longest_gap"}) {
      if (!run.values[name].value) continue;
      out.add({{"figure", name}}, exported_value(report::known_figure(name), run.values[name]));
    }
    if (const std::optional<double> outage_s = run.details.outage_s) {
      out.add({{"figure", "outage"}}, *outage_s);
    }
    out.gauge("lockmark_finished_run_headline", "Headline metrics of a finished run.");
    add_headline(run.values, {}, out);
    out.gauge("lockmark_finished_run_violations",
              "Violations of a finished run, with the kinds of lockmark_violations_total. A kind "
              "that did not occur has no series.");
    for (const auto& [kind, count] : run.details.violations_by_kind) {
      if (count > 0) out.add({{"kind", kind}}, count);
    }
  }
}

void command_results::add_rows_to(family_builder& out) const {
  auto shown = transformed(rows_, [](const auto& row) { return &row.second; });
  std::ranges::sort(shown, std::greater{},
                    [](const entry* e) { return std::pair(e->values.failed(), e->sequence); });
  shown.resize(std::min(shown.size(), most_rows));
  std::vector<report::row> checked = transformed(shown, &entry::values);
  if (session_.command == "table") report::cross_check(checked);
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const entry* const row = shown[i];
    out.set_subject(row_labels(row->row_name, row->values));
    out.gauge("lockmark_row_grade", "Grade code of a row, over all its runs.");
    out.add({}, grade_code(checked[i].verdict().is()));
    out.gauge("lockmark_row_verdict", "Verdict code of a row, over all its runs.");
    out.add({}, std::max<std::size_t>(verdict_code(row->values), row->lacks_runs ? 2 : 0));
    out.gauge("lockmark_row_validity", "Validity code of a row.");
    out.add({}, row->lacks_runs ? 3 : validity_code(checked[i]));
    out.gauge("lockmark_row_runs", "Number of finished runs in a row.");
    out.add({}, row->repeats.size());
    out.gauge("lockmark_row_fixed_rate", "1 if the job sets the rate, so that TPS ranks nothing.");
    out.add({}, row->values.at_rate);
    out.gauge("lockmark_row_headline", "Headline metrics of a row, as the terminal shows them.");
    add_headline(row->values, row->repeats, out);
    out.gauge("lockmark_row_figure",
              "Results of a row, as in the table: medians of the valid runs, and the violations "
              "of all runs.");
    for (const report::figure& f : report::figures()) {
      // NaN replaces a value that an earlier, INVALID repeat exported.
      const auto has_value = [&f](const auto& r) { return r.second[f.name].value.has_value(); };
      if (std::ranges::none_of(row->repeats, has_value)) continue;
      out.add({{"figure", std::string(f.name)}}, exported_value(f, row->values[f.name]));
    }
    out.gauge("lockmark_row_operation_figure",
              "Results of each operation of a mixed job, from the row's median run.");
    for (const report::operation_row& o : row->values.operations) {
      for (const auto& [name, value] : o.readings())
        out.add({{"operation", o.name}, {"figure", name}},
                exported_value(report::known_figure(name), value));
    }
  }
}

families command_results::exported() const {
  family_builder out({{"command", session_.command}, {"session", session_.id}});
  out.gauge("lockmark_session_start_timestamp_seconds", "Start of the command, as Unix time.");
  out.add({}, static_cast<double>(session_.started_wall_ns) / 1e9);
  out.gauge("lockmark_session_finished", "1 once the command has printed its result.");
  out.add({}, is_finished_);
  out.gauge("lockmark_session_grade",
            "Grade of the command: 0 pass, 1 qualified, 2 undecided, 3 error, 4 fail.");
  out.add({}, grade_code(verdict_.is()));
  for (const verdicts::obligation& o : verdict_.obligations().all()) {
    if (o.of != verdicts::kind::limit) continue;
    out.gauge("lockmark_session_limit", "Grade code of each --fail and --require limit.");
    out.add({{"limit", o.subject}}, grade_code(verdicts::grade_of(o)));
  }
  out.counter("lockmark_finished_runs_total", "All finished runs of the command, by verdict.");
  for (std::size_t code = 0; code < verdict_labels.size(); ++code) {
    out.add({{"verdict", verdict_labels.at(code)}}, runs_by_verdict_.at(code));
  }
  add_runs_to(out);
  add_rows_to(out);
  if (conclusion_.is_object() && has_conclusion()) session_.add_conclusion(conclusion_, out);
  return out.take();
}

}  // namespace lockmark::metrics
