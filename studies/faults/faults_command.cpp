// The fault catalogue on every lock that it concerns: a matrix of safe and violated.
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>

#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/config/redaction.hpp"
#include "studies/faults/fault_matrix.hpp"
#include "studies/faults/fault_selection.hpp"
#include "program/commands/report/saved_result.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/jobs/lock_patterns.hpp"
#include "workloads/fault_catalogue.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

std::vector<std::string_view> known_scenarios() {
  return distinct(workloads::fault_catalogue(), &workloads::scenario::name);
}

void check_names(const fault_request& g) {
  const auto known = known_scenarios();
  for (const std::string& name : g.scenarios) {
    const auto is_one = [&](std::string_view one) { return matches_any(name, one); };
    if (name == "all" || std::ranges::any_of(known, is_one)) continue;
    throw usage_error("unknown scenario \"{}\"; choose from {}", name, joined(known));
  }
}

// The first comment of a scenario's job: its action and its point.
std::string explanation_of(std::string_view scenario) {
  const auto& jobs = workloads::shipped_jobs();
  std::string_view text = jobs.find(fmt::format("faults/{}", scenario))->second;
  std::string all;
  while (text.starts_with("# ")) {
    const auto end = text.find('\n');
    all += fmt::format("     {}\n", text.substr(2, end - 2));
    text.remove_prefix(end + 1);
  }
  return all;
}

int print_scenarios() {
  for (const std::string_view name : known_scenarios()) {
    fmt::print("{}\n{}", name, explanation_of(name));
  }
  return 0;
}

// Refuses a selection in which no run is possible, and records the jobs and targets.
void check_trials(const fault_request& g, const std::vector<fault_trial>& trials, runner& runs) {
  if (trials.empty()) {
    throw usage_error(
        "these scenarios have no runs that match --locks \"{}\" and --topologies \"{}\"{}",
        g.locks.empty() ? "*" : joined(g.locks), g.topologies,
        g.targets.empty() ? "" : " on this target");
  }
  std::exception_ptr first_problem;
  bool can_run = false;
  std::set<std::string> rows;
  std::set<std::string> tested(g.clients.begin(), g.clients.end());  // their skips are listed
  for (const fault_trial& t : trials) {
    rows.insert(t.plan.row);
    tested.insert(t.plan.job.lock);
    if (t.plan.repetition > 0) continue;
    runs.folder().record_job(t.plan.row, t.plan.job);
    runs.folder().record_target(config::redacted_argument(t.target), t.target);
    try {
      if (!can_run) runs.check(t.plan.job, t.target);
      can_run = true;
    } catch (const usage_error&) {
      if (!first_problem) first_problem = std::current_exception();
    }
  }
  if (!can_run) std::rethrow_exception(first_problem);
  runs.folder().require_failed_rows(rows);
  warn_of_unused_locks(g, tested);
}

report::output save_matrix(const std::vector<report::recorded_run>& made,
                           const std::vector<std::string>& skipped, bool has_ended, runner& runs) {
  result_index& index = runs.folder().index();
  index.details = {{"skipped", skipped}, {"runs", nlohmann::ordered_json::array()}};
  for (const report::recorded_run& run : made) index.details["runs"].push_back(run.name);
  report::output result = fault_result(made, skipped, index.failures);
  result = has_ended ? runs.ended(std::move(result)) : runs.publish(std::move(result));
  for (const char* format : {"md", "json"}) {
    runs.save(fmt::format("faults.{}", format), report::render(result, format));
  }
  runs.save_index();
  return result;
}

int run_scenarios(const context& c, const fault_request& g, runner& runs) {
  check_names(g);
  check_lock_patterns(c.known, g.locks);
  runs.folder().require_repeats(g.repeat);
  const auto [trials, skipped] = select_faults(c.known, g);
  for (const std::string& line : skipped) fmt::print(stderr, "skipped for {}\n", printable(line));
  check_trials(g, trials, runs);
  std::vector<report::recorded_run> made;
  for (const fault_trial& t : trials) {
    if (runner::is_interrupted()) break;
    auto run = runs.run_isolated(t.plan, t.target, t.query);
    if (!run) continue;
    made.push_back(std::move(*run));
    const report::fault_cell cell = report::fault_cells({made.back()}).front();
    runs.say(fmt::format("{}: {}", printable(t.plan.row), report::verdict_text(cell)));
    if (runs.is_time_to_save()) save_matrix(made, skipped, false, runs);
  }
  const report::output result = save_matrix(made, skipped, true, runs);
  runs.save_report(result);
  return runs.finish(result);
}

}  // namespace

command_action faults_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<fault_request>();
  app.add_option("scenarios", g->scenarios,
                 "scenarios to run, given as names, glob patterns or all; omit this argument to "
                 "list the scenarios")
      ->type_name("SCENARIO");
  app.add_option("--topologies", g->topologies,
                 "use only the topologies that match this glob pattern")
      ->type_name("TOPOLOGY")
      ->capture_default_str();
  app.add_option("--repeat,--repeats", g->repeat,
                 "number of runs for each combination of scenario, lock and topology")
      ->type_name("N")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  g->output.out = "runs/faults";
  declare_load_command(app, *g, how_many::several,
                       "folder for faults.html, faults.md, faults.json and the run folders");
  app.footer(
      "Exit status:\n"
      "  0  no safety violation was observed\n"
      "  1  a lock had a safety violation (even an expected one) or was STUCK\n"
      "  2  usage error, or a run could not start\n"
      "  3  interrupted, or a run could not finish or did not inject its faults\n\n"
      "Examples:\n"
      "  lockmark faults holder_paused --locks redis/lua\n"
      "  lockmark faults 'redlock_*' --repeat 5\n"
      "  lockmark faults all --client my_lock.py --topologies redis\n"
      "  lockmark faults all --topologies zookeeper-3");
  return checked_action(app, *g, [c, g] {
    if (g->scenarios.empty()) return print_scenarios();
    runner runs(c, *g, "faults", g->output.out);
    return runs.conduct("faults", "lockmark faults", [&] { return run_scenarios(c, *g, runs); });
  });
}

}  // namespace lockmark::cli
