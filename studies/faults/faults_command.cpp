#include "studies/faults/faults_command.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

#include "harness/base/files.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "runner/console/terminal.hpp"
#include "runner/saved_command.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/faults/fault_matrix.hpp"
#include "studies/faults/fault_selection.hpp"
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
    if (name == "all" || std::ranges::any_of(known, is_one) || names_a_job(name)) continue;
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

// The summary has only the names, in two columns.
int print_scenarios(bool verbose) {
  constexpr std::size_t column_width = 30;
  std::vector<std::string_view> names = known_scenarios();
  std::string full;
  for (const std::string_view name : names)
    full += fmt::format("{}\n{}", name, explanation_of(name));
  std::ranges::sort(names);
  const std::size_t rows = (names.size() + 1) / 2;
  names.resize(2 * rows);
  report::sheet summary;
  report::sheet_section& list = summary.add_section();
  for (std::size_t r = 0; r < rows; ++r)
    list.add({fmt::format("{:<{}}{}", names[r], column_width, names[rows + r])});
  summary.conclusion.add({"--verbose describes these scenarios. To run one:"});
  summary.conclusion.add(
      {.text = "", .indent = 2, .command = "lockmark faults holder_paused --locks redis/lua"});
  print_listing(summary, full, verbose);
  return 0;
}

// Refuses a selection in which no run is possible, and records the jobs and targets.
void check_trials(const catalogue& known, const fault_request& g,
                  const std::vector<fault_trial>& trials, runner& runs) {
  if (trials.empty()) {
    throw usage_error(
        "these scenarios have no runs that match --locks \"{}\" and --topologies \"{}\"{}; {}",
        g.locks.empty() ? "*" : joined(g.locks), g.topologies,
        g.targets.empty() ? "" : " on this target",
        needed_targets(known, g.locks, chosen_fault_targets(g)));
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
    runs.folder().record_target(shown_target(t.target), t.target);
    try {
      if (!can_run) runs.check(t.plan.job, t.target);
      can_run = true;
    } catch (const usage_error&) {
      if (!first_problem) first_problem = std::current_exception();
    }
  }
  if (!can_run) std::rethrow_exception(first_problem);
  runs.folder().require_failed_rows(rows);
  warn_of_unused_locks(known, g, chosen_fault_targets(g), tested);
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

int run_scenarios(const context& c, fault_request g, runner& runs) {
  for (std::string& name : g.scenarios) {
    if (name.starts_with("faults/") && !has_file(name)) name.erase(0, name.find('/') + 1);
  }
  check_names(g);
  complete_lock_names(c.known, chosen_fault_targets(g), g);
  const std::vector<gate::threshold> limits = read_limits(g.limits);
  check_lock_patterns(c.known, g.locks);
  runs.folder().require_repeats(g.repeat);
  const auto [trials, skipped] = select_faults(c.known, g);
  for (const std::string& line : skipped)
    print_detail("skipped for " + printable(line), g.output.verbose || trials.empty());
  check_trials(c.known, g, trials, runs);
  series_progress& progress = runs.use_progress_bar();
  progress.set_runs_in_all(trials.size());
  std::vector<report::recorded_run> made;
  for (const fault_trial& t : trials) {
    if (runner::is_interrupted()) break;
    auto run = runs.resumed(t.plan);
    const bool is_new = !run;
    if (is_new && !t.label.empty()) runs.servers(t.target, {}).topology = t.label;
    if (is_new) run = runs.run_isolated(t.plan, t.target, t.query, limits);
    progress.count_run(is_new && run);
    if (!run) continue;
    made.push_back(std::move(*run));
    const report::fault_cell cell = report::fault_cells({made.back()}).front();
    runs.log(fmt::format("{}: {}", printable(t.plan.row), report::verdict_text(cell)));
    if (runs.is_time_to_save()) save_matrix(made, skipped, false, runs);
  }
  const report::output result = save_matrix(made, skipped, true, runs);
  runs.save_report(result);
  return runs.finish(result);
}

}  // namespace

report::output fault_result(const std::vector<report::recorded_run>& runs,
                            std::vector<std::string> skipped,
                            const std::vector<failed_run>& failures) {
  for (const failed_run& f : failures) {
    skipped.push_back(fmt::format("{}: could not run: {}", f.row, f.why));
  }
  return with_failures(report::faults_output(runs, skipped), failures);
}

report::output open_faults(const std::filesystem::path& file) {
  const std::string text = read_result_file(file);
  std::vector<report::recorded_run> runs;
  if (const auto index = read_index(file.parent_path(), "faults")) {
    for (const saved_json& name : index->details.at("runs")) runs.push_back(run_beside(file, name));
    return fault_result(runs, index->details.at("skipped"), index->failures);
  }
  // Older versions did not list their runs, and the folder may also hold those of earlier commands.
  std::size_t count = 0;
  for (const saved_json& cell : saved_json::parse(text))
    count += cell.at("runs").get<std::size_t>();
  const path_list folders = run_folders_of(file.parent_path());
  if (folders.size() < count) {
    throw usage_error("{}: describes {} runs, but its folder has only {}", file.string(), count,
                      folders.size());
  }
  for (const auto& folder : std::span(folders).last(count))
    runs.push_back(report::read_run(folder));
  return fault_result(runs, {}, {});
}

int run_faults(const context& c, const fault_request& g) {
  if (g.scenarios.empty()) return print_scenarios(g.output.verbose);
  runner runs(c, g, "faults");
  return runs.conduct("faults", "lockmark faults", [&] { return run_scenarios(c, g, runs); });
}

}  // namespace lockmark::cli
