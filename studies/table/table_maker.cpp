#include "studies/table/table_maker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <set>

#include "deploy/local/error.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/redact.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/next_step.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/table/peak_search.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/saved_table.hpp"
#include "studies/table/warm_up.hpp"
#include "workloads/fault_catalogue.hpp"

namespace lockmark::cli {
namespace {

// A sweep over an option shows no other options, but two versions of a client must stay apart.
report::lock_implementation implementation_of(const table_line& l) {
  const std::string summary(l.lock->algorithm);
  if (!l.write.empty()) return {summary, {{"", l.write}}};
  constexpr std::string_view version = "options.version=";
  const auto sets_version = [&](const std::string& s) { return s.starts_with(version); };
  const bool has_version = l.client != nullptr && l.point != nullptr &&
                           std::ranges::any_of(l.client->options, sets_version) &&
                           std::ranges::none_of(l.point->settings, sets_version);
  if (!has_version) return {summary};
  return {summary, {{"version", l.client->name.substr(l.client->name.find('@') + 1)}}};
}

recorded_row blank_row(const named_target& t, const table_line& l) {
  const bool is_file = l.client != nullptr && l.client->is_file();
  return {.lock_name = l.lock_name(),
          .lock = std::string(l.lock->name),
          .client_file = is_file ? l.client->name : "",
          .implementation = implementation_of(l),
          .safety_class = std::string(name_of(l.lock->promises)),
          .scenario = l.title(),
          .target = t.name,
          .sweep_value = l.point == nullptr ? "" : l.point->value};
}

// Fills in the options that depend on others.
void complete_options(const catalogue& known, table_options& g) {
  // --locks takes several words, and so also the jobs that follow it.
  std::ranges::copy_if(g.locks, std::back_inserter(g.scenarios), names_a_job);
  std::erase_if(g.locks, names_a_job);
  std::ranges::copy(g.jobs, std::back_inserter(g.scenarios));
  complete_lock_names(known, chosen_targets(g), g);
  g.chosen_clients = read_clients(g.clients);
  if (g.order.empty()) g.order = g.full || !g.preset.empty() ? "article" : "speed";
  if (!g.load.trace.empty() && g.scenarios.empty()) g.scenarios = {replay_job};
  if (g.scenarios.size() > 1 && g.layout() != report::layout::by_scenario) {
    throw usage_error("--scenarios: give only one scenario with --sweep or --preset");
  }
  if (!g.sweep_text.empty()) g.sweep = read_sweep(g.sweep_text, g.job(scenarios_of(g).front()), g);
  g.database = choose_database(g);
}

std::vector<unused_setting> unused_in(const table_options& g, const table_line& l,
                                      const config::job& job) {
  const partial_settings swept{"--sweep",
                               l.point == nullptr ? std::vector<std::string>{} : l.point->settings};
  std::vector<unused_setting> all =
      unused_settings(g.job(l.scenario), g, job, swept, {}, "the table chooses it");
  for (unused_setting& s : all) {
    if (scenarios_of(g).size() > 1) s.reason += fmt::format(" (in {})", l.title());
  }
  return all;
}

// A setting is an error only if no row has it.
std::vector<unused_setting> of_all_rows(const std::vector<std::vector<unused_setting>>& rows) {
  std::vector<unused_setting> all;
  for (const std::vector<unused_setting>& row : rows) {
    for (unused_setting s : row) {
      s.is_error = s.is_error && std::ranges::all_of(rows, [&s](const auto& other) {
                     return std::ranges::count(other, s.source, &unused_setting::source) > 0;
                   });
      if (std::ranges::count(all, s) == 0) all.push_back(std::move(s));
    }
  }
  return all;
}

bool can_be_paused(const context& c, const std::string& lock) {
  const auto& locks = c.known.locks();
  const auto its = std::ranges::find(locks, lock, &lock_kind::name);
  return its != locks.end() && backend_of(lock) != "exec" &&
         std::ranges::any_of(workloads::fault_catalogue(), [&](const workloads::scenario& s) {
           return s.name == "holder_paused" && workloads::concerns(s, lock, its->has);
         });
}

// The line below a table: how to look at a lock that failed, or to break the best one; nothing if
// neither is there. `out`: the table's folder.
std::string next_command(const context& c, const std::vector<report::row>& rows,
                         const std::filesystem::path& out) {
  const auto failed = std::ranges::find_if(rows, &report::row::failed);
  if (failed != rows.end()) {
    return fmt::format("{} report {}", own_name(c), shell_word((out / failed->run).string()));
  }
  const report::row* const best = report::best_of(rows);
  if (best == nullptr || best->writes() || !can_be_paused(c, best->lock)) return "";
  return fmt::format("{} faults holder_paused --locks '{}'", own_name(c), best->lock);
}

}  // namespace

int table_maker::make() {
  plan();
  check_rows();
  runner_.start();
  try {
    measure_all();
  } catch (const std::runtime_error& e) {
    const auto has_runs = [](const recorded_row& row) { return !row.runs.empty(); };
    if (std::ranges::none_of(table_.rows, has_runs)) throw;
    const std::string error = without_logins(e.what());
    runner_.ledger().note_error(error, verdicts::kind_of_error(e));
    runner_.clear_progress();
    if (!runner_.prints_result_beside_messages()) print_message("lockmark: " + error);
  }
  return finish();
}

void table_maker::measure_all() {
  // Idle servers on the same machine take a little CPU time from the others.
  const std::size_t at_once = given_.full || !given_.preset.empty() ? 1 : targets_.size();
  for (std::size_t i = 0; i < targets_.size() && !runner::is_interrupted(); i += at_once) {
    measure_group(std::span(targets_).subspan(i, at_once));
    runner_.stop_servers();
  }
}

std::vector<table_line> table_maker::lines(const named_target& t, std::string_view form) const {
  return lines_of(context_.known, given_, targets_, t, form);
}

// Resolves the jobs and targets, and records them in the folder.
void table_maker::plan() {
  limits_ = read_limits(given_.limits);
  table_ = {.shape = given_.layout(),
            .repeats = given_.runs_a_row(),
            .fastest_first = given_.order == "speed",
            .full = given_.full,
            .sweep_key = given_.sweep.key};
  for (const sweep_point& point : given_.sweep.points) table_.sweep_values.push_back(point.value);
  result_folder& folder = runner_.folder();
  folder.require_repeats(table_.repeats);
  if (folder.index().details.value("sweep_key", table_.sweep_key) != table_.sweep_key) {
    throw usage_error("--resume: the table in {} was started with different settings; omit --sweep",
                      folder.path().string());
  }
  for (const std::string& scenario : scenarios_of(given_)) {
    const config::job job = user_job(given_, scenario);
    const std::string title = table_line{.scenario = scenario, .option = ""}.title();
    if (std::ranges::any_of(table_.scenarios, [&](const auto& s) { return s.first == title; })) {
      throw usage_error("--scenarios: two jobs are named {}; rename one of them", title);
    }
    table_.scenarios.emplace_back(title, job);
    folder.record_job(title, job);
    needs_.add(inject::needs_of(job));
  }
  for (const chosen_client& client : given_.chosen_clients) {
    if (client.is_file()) folder.record_file(client.name);
  }
  check_lock_patterns(context_.known, given_.locks);
  targets_ = read_targets(given_);
  std::erase_if(targets_, [this](const named_target& t) {
    const std::string form = expected_form(t.target);
    const bool is_unused = lines_on(context_.known, given_, form).empty();
    if (is_unused && form == any_server_form && given_.targets_file.empty()) refuse_any_server();
    if (is_unused && (!given_.targets.empty() || !given_.targets_file.empty())) {
      check_local_name(t.target);
      warn_of_unused_target(t.name, "it fits none of these locks and scenarios");
    }
    return is_unused;
  });
  if (targets_.empty()) {
    throw usage_error("no lock matches --locks on these topologies; {}",
                      needed_targets(context_.known, given_.locks, chosen_targets(given_)));
  }
  for (const named_target& t : targets_) folder.record_target(t.name, t.target);
}

// A row that cannot run is reported in the table, but a table without any other row is an error.
void table_maker::check_rows() {
  std::exception_ptr first_problem;
  bool can_run = false;
  std::set<std::string> row_names;
  std::set<std::string> lock_names;
  std::vector<std::vector<unused_setting>> unused;
  for (const named_target& t : targets_) {
    const std::string form = expected_form(t.target);
    for (const table_line& l : lines(t, form)) {
      runs_in_all_ += given_.runs_a_row();
      recorded_row row = blank_row(t, l);
      row_names.insert(row.name());
      for (auto n = fewest_peak_clients; n <= most_peak_clients; n *= 2)
        row_names.insert(row.trial_name(n));
      row.lock_name = row.lock;  // as older versions named the row of a client
      if (l.client != nullptr) row_names.insert(row.name());
      lock_names.insert({row.lock, l.lock_name()});
      const config::job job = job_of(given_, l, form, 1);
      needs_.add(inject::needs_of(job));
      if (l.write.empty() && l.option.empty()) unused.push_back(unused_in(given_, l, job));
      try {
        if (!can_run) runner_.check(job, t.target);
        can_run = true;
      } catch (const usage_error&) {
        if (!first_problem) first_problem = std::current_exception();
      }
    }
  }
  report_unused(of_all_rows(unused), given_);
  if (!can_run && first_problem) std::rethrow_exception(first_problem);
  runner_.folder().require_failed_rows(row_names);
  warn_of_unused_locks(context_.known, given_, chosen_targets(given_), lock_names);
}

table_maker::active_row& table_maker::add_row(const named_target& t, const table_line& l,
                                              resolved_target* where) {
  table_.rows.push_back(blank_row(t, l));
  return rows_.emplace_back(active_row{l, &table_.rows.back(), where, &t});
}

// Returns the rows of the target. If its servers do not start, the rows get the reason.
std::vector<table_maker::active_row*> table_maker::start_servers(const named_target& t) {
  std::vector<active_row*> added;
  try {
    resolved_target& where = runner_.servers(t.target, needs_);
    for (const table_line& l : lines(t, where.form)) added.push_back(&add_row(t, l, &where));
  } catch (const local::start_error& e) {
    for (const table_line& l : lines(t, expected_form(t.target))) {
      fail(add_row(t, l, nullptr), e.what());
    }
    if (!e.log().empty()) fmt::print(stderr, "{}\n", e.log());
  }
  runs_in_all_ += given_.runs_a_row() * added.size();
  runs_in_all_ -= given_.runs_a_row() * lines(t, expected_form(t.target)).size();
  return added;
}

// Starts all servers of the group, so that their rows are interleaved.
void table_maker::measure_group(std::span<const named_target> group) {
  std::vector<active_row*> all;
  for (const named_target& t : group) {
    if (runner::is_interrupted()) return;
    std::ranges::copy(start_servers(t), std::back_inserter(all));
  }
  progress_.set_runs_in_all(runs_in_all_);
  const std::uint64_t rounds = all.empty() ? 0 : given_.runs_a_row();
  for (std::uint64_t repetition = 0; repetition < rounds; ++repetition) {
    if (rounds > 1) progress_.log(fmt::format("round {} of {}", repetition + 1, rounds));
    for (active_row* row : all) {
      if (runner::is_interrupted()) return;
      ++runs_begun_;
      progress_.count_run(row->record->failure.empty() && measure(*row, repetition));
      ++row->rounds_done;
      if (!row->record->trials.empty() && table_.merged(*row->record).bound) {
        runner_.metrics().mark_as_bound(row->record->name());
      }
      log_if_done(*row);
    }
    std::ranges::shuffle(all, std::mt19937_64{repetition});
  }
}

// Prints the line of a lock once all of its rows are complete.
void table_maker::log_if_done(const active_row& row) {
  std::vector<std::string> results;
  for (const active_row& other : rows_) {
    if (other.target != row.target || other.record->lock_name != row.record->lock_name) continue;
    if (other.rounds_done < given_.runs_a_row()) return;
    const report::row r = table_.merged(*other.record);
    results.push_back(fmt::format("{} {}", r.sweep.empty() ? r.scenario : r.sweep,
                                  r.is_unmeasured() ? "not measured" : r.cell("tps") + "/s"));
  }
  progress_.log(
      fmt::format("{} on {}: {}", row.record->lock_name, row.target->name, joined(results)));
}

// Keeps a preset within its time. A run may use whatever the remaining runs are not expected to
// need.
std::vector<std::string> table_maker::time_limit() const {
  using namespace std::chrono_literals;
  constexpr duration whole_preset = 570s;
  constexpr duration usual_run = 15s;
  if (given_.preset.empty()) return {};
  const auto runs_left =
      static_cast<std::int64_t>(std::max(runs_in_all_, runs_begun_) - runs_begun_);
  const duration left =
      static_cast<std::int64_t>(given_.runs_a_row()) * whole_preset - (runner_.now() - began_);
  const duration limit = std::clamp<duration>(left - runs_left * usual_run, 5s, 180s);
  return {fmt::format("stop.at_most={}s",
                      std::chrono::duration_cast<std::chrono::seconds>(limit).count())};
}

std::optional<report::recorded_run> table_maker::resumed(const active_row& row, planned_run plan) {
  auto run = runner_.resumed(plan, given_.again);
  const bool has_one_client = row.of.client != nullptr && given_.chosen_clients.size() == 1;
  if (run || !has_one_client) return run;
  // Older versions named the row of a client after its lock.
  plan.row.replace(0, row.record->lock_name.size(), row.record->lock);
  return runner_.resumed(plan, given_.again);
}

executed table_maker::run_on_warm_servers(const active_row& row, const planned_run& plan) {
  row.where->topology = row.target->name;
  if (row.target->is_local() && chooses_warmup(given_) && warmed_.insert(row.target).second) {
    warm_servers(context_, row.of, *row.where, progress_);
  }
  run_request request;
  if (!plan.is_trial) request.limits = limits_;
  return runner_.measure(plan, *row.where, std::move(request));
}

// A failing row does not stop the others.
bool table_maker::measure(active_row& row, std::uint64_t repetition) {
  const std::optional<double> per_s = row.of.load > 0 ? capacity_of(row) : 0;
  if (!per_s) {
    fail(row,
         "cannot choose a rate for this row, because the lock's maximum throughput was not "
         "measured");
    return false;
  }
  planned_run plan{row.record->name(), repetition, row.of.title(),
                   job_of(given_, row.of, row.where->form, *per_s, repetition, time_limit())};
  const bool is_peak = searches_peak(row, plan.job);
  if (is_peak && repetition == 0) resume_trials(row, plan.job);
  if (const auto earlier = resumed(row, plan)) {
    row.record->add(repetition, *earlier);
    row.clients = row.record->runs.at(repetition).clients;
    return false;
  }
  try {
    std::optional<executed> done;
    if (is_peak && row.clients == 0) done = search_peak(row, plan.job);
    if (is_peak) {
      plan.job = job_of(given_, row.of, row.where->form, 0, repetition,
                        peak_settings(plan.job, row.clients, false));
    }
    if (!done) done = run_on_warm_servers(row, plan);
    row.record->add(repetition, done->written);
    if (!done->result.full_why().empty() && !runner_.prints_result_beside_messages()) {
      runner_.log(fmt::format("lockmark: {}: {}", printable(plan.row), done->result.full_why()));
    }
    if (runner_.is_time_to_save()) save(false);
  } catch (const no_server& failure) {
    fail(row, failure.what());
  } catch (const usage_error& failure) {
    // A job that cannot run on this target. On the very first row, it is a usage error.
    if (runs_begun_ == 1 && given_.layout() != report::layout::overview) throw;
    fail(row, failure.what(), verdicts::kind_of_error(failure));
  }
  return true;
}

// The median throughput of the same lock and scenario in a closed loop.
std::optional<double> table_maker::capacity_of(const active_row& row) const {
  for (const active_row& other : rows_) {
    const bool is_closed_loop = other.target == row.target && other.of.load == 0 &&
                                other.record->lock_name == row.record->lock_name &&
                                other.of.scenario == row.of.scenario;
    if (!is_closed_loop || other.record->runs.empty()) continue;
    const double per_s = table_.merged(*other.record)["tps"].value.value_or(0);
    if (per_s > 0) return per_s;
  }
  return std::nullopt;
}

void table_maker::fail(active_row& row, const std::string& why, verdicts::kind of) {
  row.record->failure = without_logins(why);
  row.record->refutes = of;
  runner_.fail({.row = row.record->name(), .scenario = row.of.title(), .job = {}}, why, of,
               runner_.prints_result_beside_messages());
}

void table_maker::save(bool has_ended) {
  const report::comparison so_far = with_sweep_gaps(table_).comparison();
  const auto in = [&](language wanted) {
    report::output result = report::output_of(so_far, wanted, given_.wide);
    if (has_ended) return runner_.ended(std::move(result));
    const bool is_live = (wanted == language::chinese) == (given_.language == "zh");
    return is_live ? runner_.publish(std::move(result))
                   : runner_.ledger().so_far(std::move(result));
  };
  const report::output english = in(language::english);
  runner_.save("table.md", report::render(english, "md"));
  runner_.save("table.zh.md", report::render(in(language::chinese), "md"));
  runner_.save("table.csv", report::render(english, "csv"));
  runner_.save("table.json", report::render(english, "json"));
  runner_.folder().index().details = table_details(table_);
  runner_.save_index();
}

int table_maker::finish() {
  save(true);
  const language in = given_.language == "zh" ? language::chinese : language::english;
  const report::output result = runner_.ended(with_sweep_gaps(table_).output(in, given_.wide));
  runner_.save_report(result);
  const std::filesystem::path& out = runner_.folder().path();
  const std::string next = next_command(context_, table_.comparison().rows, out);
  // The runner says how to resume, and after a summary it names the report.
  const bool has_next = !next.empty() && !runner::is_interrupted();
  const std::string next_line = has_next ? text_of(msg<"closing_next">(next), in) + "\n" : "";
  const std::string page =
      text_of(msg<"closing_report">((out / "report.html").string()), in) + "\n";
  return runner_.finish(result, {.of_summary = next_line + (given_.output.quiet ? page : ""),
                                 .of_full_text = "\n" + next_line + page});
}

int run_table(const context& c, table_options& g) {
  runner runs(c, g, "table");
  return runs.conduct("", "lockmark table", [&] {
    complete_options(c.known, g);
    return table_maker(c, g, runs).make();
  });
}

}  // namespace lockmark::cli
