#include "studies/table/table_record.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/job/operations.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "runner/jobs/row_labels.hpp"
#include "studies/table/peak_search.hpp"
#include "studies/table/rows/findings.hpp"

namespace lockmark::cli {
namespace {

// The order of the published articles, with etcd beside ZooKeeper. External clients come last.
constexpr std::array<std::string_view, 5> in_the_article{"mysql", "zookeeper", "etcd", "redis",
                                                         "exec"};

using verdicts::kind;

// Leaves out the key that a sweep varies.
std::vector<message> workload_clauses(const config::job& job, const std::string& swept) {
  std::vector<message> clauses;
  const auto add = [&](std::string_view key, message clause) {
    const bool is_swept = !swept.empty() && (swept == key || swept == fmt::format("load.{}", key));
    if (!is_swept) clauses.push_back(std::move(clause));
  };
  const std::uint64_t clients = job.clients_in_all();
  // The clients of an open loop can differ between locks.
  if (job.ramps_clients()) {
    add("clients", msg<"load_client_stages">(config::stages_of(job).most_clients()));
  } else if (swept != "load.instances" && !(job.sizes_clients && job.arrives_by_rate())) {
    add("clients", clients == 1 ? msg<"load_one_client">() : msg<"load_clients">(clients));
  }
  if (!job.trace_file.empty()) {
    add("trace.file", msg<"load_trace">());
  } else if (!job.operations.empty()) {
    add("operations",
        msg<"load_operations">(joined(config::operations_of(job), &config::operation::name)));
    if (job.arrives_by_rate() && job.rate)
      add("rate", msg<"load_rate">(arg::rate(run::offered_per_s(job))));
  } else {
    const bool has_one_key = job.keys.kind == config::key_choice::shape::one;
    add("keys",
        has_one_key ? msg<"load_one_key">() : msg<"load_keys">(config::print_key_choice(job.keys)));
    if (job.keys_per_attempt > 1) {
      add("keys_per_attempt", msg<"load_keys_per_attempt">(job.keys_per_attempt));
      add("key_order",
          msg<"load_key_order">(config::text_form<config::key_ordering>::print(job.key_order)));
    }
    if (run::offered_per_s(job) > 0)
      add("rate", (job.stages.empty() ? msg<"load_rate">
                                      : msg<"load_stages">)(arg::rate(run::offered_per_s(job))));
    add("hold", msg<"load_hold">(config::print_distribution(job.hold)));
  }
  if (!job.think.always_zero())
    add("think", msg<"load_think">(config::print_distribution(job.think)));
  if (job.burst > 0) add("burst", msg<"load_burst">(job.burst));
  if (job.work != work_pool::none)
    add("work", msg<"load_work">(config::text_form<work_pool>::print(job.work)));
  if (clients > 1 && job.operations.empty())
    add("wait", msg<"load_wait">(config::print_duration(job.wait)));
  if (job.stock > 0) add("resource.stock", msg<"load_stock">(job.stock));
  if (job.row_isolation != config::isolation_level::server) {
    add("resource.isolation",
        msg<"load_isolation">(
            config::text_form<config::isolation_level>::print(job.row_isolation)));
  }
  if (job.max_retries) add("max_retries", msg<"load_max_retries">(*job.max_retries));
  if (job.rtt > duration::zero()) add("rtt", msg<"load_rtt">(config::print_duration(job.rtt)));
  if (!job.faults.empty()) add("faults", msg<"load_faults">());
  if (!swept.empty()) add("", msg<"load_swept">(swept));
  return clauses;
}

void add_trials(const recorded_row& of, report::row& to) {
  for (const auto& [clients, run] : of.trials) {
    to.trials.push_back(trial_of(run));
    if (clients != to.clients && report::often_fails(run) && !report::often_fails(to)) {
      to.reasons.push_back(
          msg<"peak_trial_failed">(clients, arg::share(run["success_rate"].value.value_or(0))));
    }
  }
  if (to.trials.empty() || !to.valid) return;
  const auto next = of.trials.upper_bound(to.clients);
  if (const auto why = doubt_about_peak(to, next == of.trials.end() ? to.busy : next->second.busy))
    to.mark_low_peak(*why);
}

void note_missing_runs(recorded_row& row, std::uint64_t planned) {
  if (row.runs.empty() || row.runs.size() >= planned || !row.failure.empty()) return;
  const message why = msg<"sweep_runs_missing">(row.runs.size(), planned);
  row.runs.rbegin()->second.obligations.leave_open(kind::completed, why, "interrupted");
}

bool has_limits(const recorded_row& row) {
  return !row.runs.empty() &&
         !row.runs.begin()->second.obligations.only({kind::limit}).all().empty();
}

// A single run passes despite host noise if it meets its limits. A table shows a row without a
// valid run as INVALID, so its verdict must agree.
void note_invalid_timings(recorded_row& row) {
  const auto is_valid = [](const auto& entry) { return entry.second.valid; };
  if (std::ranges::any_of(row.runs, is_valid)) return;
  for (auto& [repetition, run] : row.runs) {
    if (!run.only_noise || run.reasons.empty()) continue;
    run.obligations.refute(kind::valid_timings, run.reasons.front());
  }
}

// The row of a value that was not run. `sibling` is another row of the same lock.
recorded_row row_not_run(const table_record& table, const recorded_row& sibling,
                         const std::string& value) {
  const report::row known = table.merged(sibling);
  report::row absent;
  absent.implementation = known.implementation;
  absent.topology = known.topology;
  absent.reasons = {msg<"sweep_not_run">()};
  absent.obligations.leave_open(kind::completed, absent.reasons.front(), "interrupted");

  recorded_row row = sibling;
  row.sweep_value = value;
  row.failure.clear();
  row.runs = {{0, absent}};
  row.cases = {report::unmeasured(row.scenario,
                                  report::name_with_options(known) + " on " + known.topology, "")};
  return row;
}

bool has_row(const table_record& table, const recorded_row& sibling, const std::string& value) {
  return std::ranges::any_of(table.rows, [&](const recorded_row& row) {
    return row.lock_name == sibling.lock_name && row.target == sibling.target &&
           row.sweep_value == value;
  });
}

}  // namespace

std::string recorded_row::name() const {
  return fmt::format("{} {}{} on {}", lock_name, scenario,
                     sweep_value.empty() ? "" : " at " + sweep_value, target);
}

void recorded_row::add(std::uint64_t repetition, const report::recorded_run& run) {
  runs.emplace(repetition, report::row_of(run));
  cases.push_back(report::test_case_of(run));
}

std::string recorded_row::trial_name(std::uint64_t clients) const {
  return fmt::format("{}, trial with {} clients", name(), clients);
}

const report::row& recorded_row::add_trial(const report::recorded_run& run) {
  const report::row summary = report::row_of(run);
  if (summary.failed()) cases.push_back(report::test_case_of(run));
  return trials[summary.clients] = summary;
}

bool recorded_row::has_result() const {
  return !cases.empty() || !runs.empty() || !failure.empty();
}

report::row table_record::merged(const recorded_row& of) const {
  std::vector<report::row> runs(std::from_range, std::views::values(of.runs));
  // A trial counts as a run only if the lock failed in it.
  for (const auto& [clients, trial] : of.trials) {
    if (trial.failed()) runs.push_back(trial);
  }
  report::row r = runs.empty() ? report::row{} : report::merged(std::move(runs));
  add_trials(of, r);
  if (r.is_unmeasured()) {
    r.lock = of.lock;
    r.client_file = of.client_file;
    r.implementation = of.implementation;
    r.scenario = of.scenario;
    r.safety_class = of.safety_class;
    r.topology = of.target;
    // The other rows of this lock know its options and the delay that was added to its network.
    for (const recorded_row& other : rows) {
      if (other.runs.empty() || other.target != of.target || other.lock_name != of.lock_name) {
        continue;
      }
      r.implementation = other.runs.begin()->second.implementation;
      r.topology = other.runs.begin()->second.topology;
    }
  }
  if (!of.failure.empty()) {
    r.reasons.push_back(msg<"table_unmeasured">(of.failure));
    r.add_obligations(verdicts::ledger_of_error(of.failure, of.refutes));
  }
  r = with_backend_labels(std::move(r));
  if (!of.sweep_value.empty()) {
    r.sweep = sweep_key + "=" + of.sweep_value;
    // The values of a sweep form one line, even if they add a delay or change an option.
    r.topology = of.target;
    if (sweep_key.starts_with("options.")) r.implementation = of.implementation;
  }
  if (shape == report::layout::topologies && r.complete && r.samples() < preset_samples) {
    r.reasons.push_back(msg<"table_few_samples">(preset_samples));
  }
  return r;
}

std::vector<report::row> table_record::checked_rows() const {
  std::vector<report::row> all;
  for (const recorded_row& row : rows) {
    if (row.has_result()) all.push_back(merged(row));
  }
  report::cross_check(all, shape == report::layout::overview);
  return all;
}

report::comparison table_record::comparison() const {
  report::comparison c{.shape = shape, .repeats = repeats, .fastest_first = fastest_first};
  c.full = full;
  c.sweep_key = sweep_key;
  c.sweep_values = sweep_values;
  for (const auto& [title, job] : scenarios) {
    c.workloads.push_back({title, workload_clauses(job, sweep_key)});
    const auto was_searched = [](const recorded_row& r) { return !r.trials.empty(); };
    if (title == report::peak_scenario && std::ranges::any_of(rows, was_searched)) {
      c.workloads.back().clauses.at(0) = msg<"load_best_clients">();
    }
  }
  c.rows = checked_rows();
  const std::vector<std::string> topologies = distinct(c.rows, &report::row::topology);
  c.rows = report::ranked(std::move(c.rows));
  if (fastest_first) return c;
  if (shape == report::layout::topologies) {
    std::ranges::stable_sort(c.rows, {}, [&](const report::row& r) {
      return std::pair(std::ranges::find(topologies, r.topology), r.lock);
    });
  }
  c.rows = report::by_backend(std::move(c.rows), in_the_article);
  return c;
}

report::output table_record::output(language in, bool wide) const {
  report::output result = report::output_of(comparison(), in, wide);
  const std::vector<report::row> checked = checked_rows();
  for (const recorded_row& row : rows) {
    if (!row.has_result()) continue;
    const report::row& r = checked.at(result.cases.size());
    std::vector<report::test_case> cases = row.cases;
    if (!row.failure.empty()) {
      // A row keeps its name if it cannot be measured, so that CI can match it with earlier ones.
      cases.push_back(report::unmeasured(row.scenario,
                                         report::name_with_options(r) + " on " + r.topology,
                                         row.failure, row.refutes));
    }
    report::test_case& c =
        result.cases.emplace_back(*std::ranges::min_element(cases, {}, &report::test_case::grade));
    report::set_headline(r, c);
    const verdicts::verdict v = r.verdict();
    report::set_result(c, v,
                       v.type() == c.type && v.exit_status() != 0 ? std::string(c.message) : "");
    if (!row.sweep_value.empty()) c.name += fmt::format(" at {}={}", sweep_key, row.sweep_value);
  }
  return result;
}

table_record with_sweep_gaps(table_record table) {
  if (table.sweep_key.empty()) {
    for (recorded_row& row : table.rows) {
      if (has_limits(row)) note_invalid_timings(row);
    }
    return table;
  }
  std::erase_if(table.rows,
                [](const recorded_row& row) { return row.runs.empty() && row.failure.empty(); });
  for (recorded_row& row : table.rows) {
    note_missing_runs(row, table.repeats);
    note_invalid_timings(row);
  }
  const std::size_t rows_with_results = table.rows.size();
  for (std::size_t i = 0; i < rows_with_results; ++i) {
    for (const std::string& value : table.sweep_values) {
      if (has_row(table, table.rows[i], value)) continue;
      table.rows.push_back(row_not_run(table, table.rows[i], value));
    }
  }
  return table;
}

}  // namespace lockmark::cli
