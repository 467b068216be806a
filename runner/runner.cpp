#include "runner/runner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "deploy/inject/fault_needs.hpp"
#include "harness/analysis/saving/folder.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/job_file.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/client_sizing.hpp"
#include "runner/execution/resource.hpp"
#include "runner/execution/traces.hpp"
#include "runner/next_step.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/saving/junit_names.hpp"

namespace lockmark::cli {
namespace {

// How long to wait while another command updates the files in --out. A run must not be held up.
constexpr std::chrono::milliseconds patience_in_run{250};
constexpr std::chrono::seconds patience_at_end{10};

// Violations count even if the machine was busy.
bool was_disturbed(const report::recorded_run& run) {
  const report::row r = report::row_of(run);
  return (has_finding(r.reasons, finding_type::steal) ||
          has_finding(r.reasons, finding_type::starved)) &&
         !r.failed();
}

bool uses_agents(const agent_options& asked) {
  return asked.agents > 0 || !asked.hosts.empty();
}

}  // namespace

report::output with_failures(report::output result, const std::vector<failed_run>& failures) {
  for (const failed_run& f : failures) {
    result.cases.push_back(report::unmeasured(f.scenario, f.row, f.why, f.refutes));
    result.obligations.add(verdicts::ledger_of_error(f.why, f.refutes), f.row);
  }
  return result;
}

runner::runner(const context& c, const command_options& given, const std::string& command)
    : context_(c),
      given_(given),
      command_(command),
      junit_("--junit", given.output.junit),
      folder_(command == "run" ? "" : command, given),
      ledger_(command, folder_.path(), !given.resume.empty()),
      metrics_(given.metrics, command, given.target(), c.arguments),
      live_(command) {
  interrupts();
}

int runner::conduct(const std::string& suite, const std::string& name,
                    const std::function<int()>& body) {
  try {
    return body();
  } catch (const std::exception& e) {
    clear_progress();
    const std::string error = without_logins(without_trace_contents(e.what()));
    live_.stop_with_error(error);
    if (is_finished_) throw;
    const bool was_interrupted =
        dynamic_cast<const interrupted_error*>(&e) != nullptr ||
        (is_interrupted() && dynamic_cast<const no_server*>(&e) != nullptr);
    const verdicts::kind of = verdicts::kind_of_error(e);
    const verdicts::ledger obligations = ledger_.after_error(error, of, was_interrupted);
    save_error(obligations);
    metrics_.show_error();
    metrics_.show_verdict(verdicts::conclude(obligations));
    metrics_.finish(false);
    if (junit_) {
      cases_.push_back(report::unmeasured(suite, name, error, of));
      junit_.write(report::junit_xml(with_junit_names(cases_, given_.saved)));
    }
    throw;
  }
}

void runner::check(config::job job, const std::string& target) const {
  refuse_hidden(job);
  present_trace(job, given_.output.quiet);
  const resolved_target expected = expected_target(target);
  if (uses_agents(given_.agents)) check_for_agents(expected);
  const catalogue& known = context_.known;
  const auto fits = [&](const lock_kind& lock) { return runs_on(lock, expected.form); };
  if (std::ranges::none_of(known.locks(), fits)) return;  // servers() reports the unknown name
  if (uses_agents(given_.agents)) job.participants = 1;   // the clients need no memory here
  std::vector<std::string> errors;
  const auto collect = [&errors](const auto& check_part) {
    try {
      check_part();
    } catch (const usage_error& e) {
      errors.emplace_back(e.what());
    }
  };
  const lock_kind* lock = nullptr;
  collect([&] { lock = &lock_for(known, expected, job); });
  // The lock may only lack a read lock. Any other error is thrown again.
  if (lock == nullptr) {
    job.read_share = 0;
    lock = &lock_for(known, expected, job);
  }
  std::ranges::move(option_errors(*lock, job), std::back_inserter(errors));
  if (errors.empty()) lock_options(*lock, job);
  collect([&] { resource_target_of(job, *lock, expected); });
  collect([&] { run::check_fit(job, *lock, known.workload_for(*lock, job)); });
  if (!errors.empty()) throw usage_error(config::error_list(errors));
}

void runner::start() {
  if (std::exchange(is_started_, true)) return;
  clear_progress();
  metrics_.start();
  junit_.replace_stale(junit_text(ledger_.so_far({}), given_.saved));
  agents_ = gather_agents(given_.agents, given_.output.quiet);
}

resolved_target& runner::servers(const std::string& target, const inject::fault_needs& needs) {
  if (const auto found = servers_.find(target); found != servers_.end()) return found->second;
  start();
  if (!target.starts_with("local:") || target.find('?') != std::string::npos) {
    clear_progress();  // notes about the target may follow
  } else if (bar_) {
    bar_->show("starting " + target.substr(target.find(':') + 1));
  } else {
    announce(line_title_.empty() ? "lockmark" : line_title_, "starting servers");
  }
  return servers_.emplace(target, context_.host->reach(target, needs)).first->second;
}

const resolved_target* runner::resource_for(config::job job, const resolved_target& where) {
  if (!job.writes()) return nullptr;
  const std::string target = resource_target_of(job, lock_for(context_.known, where, job), where);
  if (target.empty() && !job.resource_target.empty() && !servers_.contains(job.resource_target) &&
      !has_claimed_folder_) {
    say(fmt::format(
        "lockmark: resource.target is not used, because {} writes in its own transaction",
        job.lock));
  }
  return target.empty() ? nullptr : &servers(target);
}

void runner::show(const planned_run& plan, run::progress now, bool is_paced) {
  if (is_paced && now.now == run::phase::measuring) {
    const double budget_s = to_seconds(plan.job.stop_duration);
    now.fraction = std::min(1.0, now.elapsed_s / budget_s);
    now.remaining_s = std::max(0.0, budget_s - now.elapsed_s);
  }
  const std::string title = bar_ ? fmt::format("{}: {}", bar_->position(), plan.row) : plan.row;
  live_.show_activity(progress_log_line(title, now), now.violations);
  if (bar_) {
    const bool is_over = now.now > run::phase::measuring && now.now != run::phase::loading;
    bar_->show(plan.row, is_over ? 1 : now.fraction);
    return;
  }
  if (is_paced && !screen_of(stderr).in_place) return;  // a log gets one line for each step
  if (line_) line_->show(now);
}

void runner::start_live_report(const std::filesystem::path& run_folder) {
  // The gate starts hundreds of quiet runs, which need no pages.
  if (has_live_report() || (command_ == "run" && given_.output.quiet)) return;
  live_.start((command_ == "run" ? run_folder : folder_.path()) / page_name(command_),
              [this] { folder_.latest().refresh(page_name(command_), {}); });
  say("live report: " + file_url(live_.file()));
}

report::output runner::publish(report::output so_far) {
  so_far = ledger_.so_far(std::move(so_far));
  // --resume must find a failure even if this command is killed.
  if (lock_state_of(so_far.obligations) >= verdicts::lock_state::stuck) {
    ledger_.save(so_far.obligations);
    folder_.latest().refresh(verdict_file({}, command_), patience_in_run);
  }
  metrics_.show_conclusion(so_far);
  live_.show_results(so_far);
  return so_far;
}

report::output runner::ended(report::output result) const {
  // A run records an interrupt that affects it.
  return ledger_.ended(std::move(result), is_interrupted() && command_ != "run");
}

void runner::save_report(const report::output& result) {
  const std::string page = report::render(result, "html");
  live_.stop();
  save(page_name(command_), page);
}

void runner::save_run_page(const std::string& page, const report::output& result) {
  live_.stop();
  try {
    write_whole_file(live_.file(), page);
  } catch (const file_error& e) {
    std::error_code ignored;
    std::filesystem::remove(live_.file(), ignored);  // it would claim that the run continues
    // A run that failed has probably met the same problem, and reports it.
    if (verdicts::conclude(result.obligations).is() == verdicts::grade::error) return;
    print_message(fmt::format("lockmark: {}", e.what()));
    ledger_.note_error("the report could not be written");
  }
}

// A command may go on without a failed run, but must not pass if its files were lost.
executed runner::execute_and_check_files(resolved_target& where, run_request request) {
  try {
    executed done = execute(context_.known, where, std::move(request));
    if (!done.is_saved) ledger_.note_error(done.result.full_why());
    return done;
  } catch (const run::write_error& e) {
    ledger_.note_error(e.what());
    throw usage_error(e.what());
  }
}

executed runner::execute_with_enough_clients(resolved_target& where, run_request request) {
  request.check_proxy_is_used = context_.check_proxy_is_used;
  const client_choice choice = size_clients(context_.known, where, request);
  // A table would repeat the note for each of its runs.
  if (choice.are_too_few) {
    clear_progress();
    print_message("lockmark: " + choice.note);
  } else if (!choice.note.empty() && !bar_) {
    say("lockmark: " + choice.note);
  }
  while (true) {
    try {
      return execute_and_check_files(where, request);
    } catch (const too_many_clients& e) {
      if (!choice.was_raised) throw;
      if (choice.fewest == 0 || request.job.clients == choice.fewest) {
        throw usage_error(
            "{}. The load needs {} clients, which can share connections with --connections "
            "'pool(SIZE)'",
            e.what(), request.job.clients_in_all());
      }
      request.job.clients = std::max(choice.fewest, request.job.clients / 2);
      if (!bar_)
        say(fmt::format("lockmark: that many were refused; using {} clients",
                        request.job.clients_in_all()));
    }
  }
}

executed runner::execute_unless_silent(resolved_target& where, run_request request) {
  const resolved_target* const rows = request.resource;
  if (where.own && (rows == nullptr || rows->own)) {
    return execute_with_enough_clients(where, std::move(request));
  }
  // Either target may be the silent one, so a failure counts only for the same pair.
  const std::string urls = rows == nullptr ? where.url : where.url + " " + rows->url;
  const config::job job = request.job;
  silent_.check(urls, job);
  const time_point since = now();
  try {
    executed done = execute_with_enough_clients(where, std::move(request));
    silent_.note_reached(urls, job);
    return done;
  } catch (const no_server& e) {
    silent_.note_failure(urls, job, e.what(), now() - since);
    throw;
  }
}

executed runner::measure(const planned_run& plan, resolved_target& where, run_request request) {
  if (!plan.job.trace_file.empty()) clear_progress();
  present_trace(plan.job, given_.output.quiet);
  start();
  request.resource = resource_for(plan.job, where);
  if (bar_) {
    bar_->show(plan.row);
  } else {
    announce(plan.row, "connecting");
  }
  ledger_.begin();
  // A command that is killed during its first run can then be resumed.
  const std::string& command = folder_.index().command;
  if (!command.empty() && !std::filesystem::exists(index_file(folder_.path(), command))) {
    save_index();
    if (folder_.latest().is_vacant()) std::ignore = folder_.latest().take_over(patience_in_run);
  }
  request.job = plan.job;
  request.scenario = plan.scenario;
  request.runs = folder_.path();
  request.arguments = context_.arguments;
  request.exporter = metrics_.exporter();
  request.on_window = [this, &plan](const std::filesystem::path& run_folder) {
    folder_.latest().link_run(run_folder.filename());
    claim_folder();
    live_.show_run(run_folder, plan.row);
    start_live_report(run_folder);
  };
  request.host = context_.host;
  request.from = agents_.get();
  request.probes = &probes_;
  request.on_client = [this](const client_code& code) { folder_.record_client(code); };
  request.on_progress = [this, &plan, is_paced = request.pacer != nullptr](const run::progress& p) {
    if (p.now == run::phase::warming_up) claim_folder();
    show(plan, p, is_paced);
  };
  executed done = execute_unless_silent(where, std::move(request));
  line_.reset();
  if (done.sent_to_gate) return done;
  if (!plan.is_trial) metrics_.add_run(plan.row, plan.repetition, done.written, &done.result);
  record(plan, done.written);
  return done;
}

executed runner::measure_aside(const planned_run& plan, resolved_target& where,
                               const std::filesystem::path& parent,
                               const std::function<void(double)>& on_progress) {
  run_request request;
  request.job = plan.job;
  request.scenario = plan.scenario;
  request.runs = parent;
  request.resource = resource_for(plan.job, where);
  request.host = context_.host;
  request.from = agents_.get();
  request.probes = &probes_;
  request.on_progress = [&](const run::progress& p) {
    live_.show_activity(progress_log_line(plan.row, p), p.violations);
    on_progress(p.now == run::phase::measuring  ? p.fraction
                : p.now < run::phase::measuring ? 0
                                                : 1);
  };
  return execute_and_check_files(where, std::move(request));
}

void runner::add(const planned_run& plan, const report::recorded_run& run) {
  metrics_.add_run(plan.row, plan.repetition, run);
  record(plan, run);
  start_live_report();
}

void runner::record(const planned_run& plan, const report::recorded_run& run) {
  folder_.latest().link_run(run.name);
  claim_folder();
  if (folder_.index().command.empty()) return;
  folder_.record_client(run);
  if (junit_) cases_.push_back(report::test_case_of(run));
  folder_.add_run(plan.row, plan.repetition, run);
  save_index();
  last_run_ended_ = now();
}

std::optional<report::recorded_run> runner::resumed(const planned_run& plan,
                                                    bool undisturbed_only) {
  std::optional<report::recorded_run> best;
  for (report::recorded_run& run : folder_.earlier_runs(plan.row, plan.repetition, plan.job)) {
    if (!best || was_disturbed(*best) || !was_disturbed(run)) best = std::move(run);
  }
  if (!best || (undisturbed_only && was_disturbed(*best))) return std::nullopt;
  folder_.require_same_client(*best, plan.job);
  ledger_.begin();
  ledger_.note_load();
  if (!plan.is_trial) metrics_.add_run(plan.row, plan.repetition, *best);
  last_run_ended_ = now();
  return best;
}

std::optional<report::recorded_run> runner::run_isolated(
    const planned_run& plan, const std::string& target, const std::string& query,
    const std::vector<gate::threshold>& limits) {
  std::optional<report::recorded_run> run = resumed(plan);
  if (run) return run;
  start();
  line_title_ = plan.row;
  line_.reset();
  try {
    resolved_target& where = servers(target, inject::needs_of(plan.job));
    if (!query.empty()) where.url += (where.url.find('?') == std::string::npos ? "?" : "&") + query;
    run_request request;
    request.limits = limits;
    executed done = measure(plan, where, std::move(request));
    if (!done.result.full_why().empty() && !report::has_failed_probe(done.written)) {
      clear_progress();
      print_message(fmt::format("lockmark: {}: could not finish: {}", printable(plan.row),
                                done.result.full_why()));
    }
    run = std::move(done.written);
  } catch (const std::runtime_error& failure) {
    fail(plan, failure.what(), verdicts::kind_of_error(failure));
  }
  stop_servers();
  last_run_ended_ = now();
  return run;
}

bool runner::prints_result_beside_messages() const {
  return page_format(given_.output.format) == "text" && share_destination(stdout, stderr);
}

void runner::fail(const planned_run& plan, const std::string& why, verdicts::kind of,
                  bool is_in_result) {
  const std::string reason = without_logins(why);
  std::vector<failed_run>& failures = folder_.index().failures;
  clear_progress();
  // The rows of a table share their servers, so one reason can apply to dozens of them.
  if (!is_in_result && (!bar_ || std::ranges::count(failures, reason, &failed_run::why) == 0)) {
    print_message(fmt::format("lockmark: {}: {}", printable(plan.row), reason));
  }
  metrics_.add_unmeasured(plan.row, plan.scenario, reason, of);
  failures.push_back({plan.row, plan.scenario, reason, of});
}

// --out shows an earlier result only until this command's load begins, because this command may be
// killed. If that fails here, the end of the command tries again and reports it.
void runner::claim_folder() {
  if (std::exchange(has_claimed_folder_, true)) return;
  ledger_.note_load();
  metrics_.show_verdict(verdicts::conclude(ledger_.so_far({}).obligations));
  save_index();
  std::ignore = folder_.latest().take_over(patience_in_run);
}

series_progress& runner::use_progress_bar() {
  return bar_ ? *bar_ : bar_.emplace(command_, given_.output.quiet);
}

void runner::announce(const std::string& title, const std::string& activity) {
  if (!line_ || title != line_title_) line_.emplace(title, given_.output.quiet);
  line_title_ = title;
  line_->announce(activity);
  live_.show_activity(fmt::format("{}: {}", title, activity));
}

void runner::clear_progress() {
  if (bar_) bar_->clear();
  if (line_) line_->clear();
}

void runner::say(const std::string& line) {
  if (given_.output.quiet) return;
  clear_progress();
  print_message(line);
}

void runner::log(const std::string& line) {
  if (!is_brief(stderr, given_.output.verbose)) say(line);
}

void runner::say_instead_of_log(const std::string& line) {
  if (is_brief(stderr, given_.output.verbose)) say(line);
}

bool runner::is_time_to_save() const {
  return now() >= next_save_;
}

void runner::save(const std::string& name, const std::string& text) {
  constexpr int time_per_save = 10;
  next_save_ = last_run_ended_ + time_per_save * (now() - last_run_ended_);
  if (!folder_.save(name, text)) ledger_.note_error(name + " could not be written");
}

void runner::save_index() {
  if (folder_.index().command.empty() || folder_.save_index()) return;
  ledger_.note_error("the index could not be written");
}

void runner::save_run(executed& done) {
  nlohmann::ordered_json content = stored::content_of(done.written);
  // A run that could not be saved has already reported it.
  if (done.is_saved && !cli::save(done.folder / "run.json", run::dump(content))) {
    ledger_.note_error("run.json could not be written");
  }
  done.written = {done.written.name, std::move(content)};
}

void runner::save_error(const verdicts::ledger& obligations) {
  ledger_.save_error(obligations);
  if (has_claimed_folder_) {
    std::ignore = folder_.latest().take_over(patience_at_end);
    return;
  }
  folder_.latest().refresh(verdict_file({}, command_), patience_at_end);
  if (given_.resume.empty()) folder_.discard();
}

// Returns what went wrong, or an empty text.
std::string runner::save_verdict(const verdicts::ledger& obligations) {
  if (folder_.index().command.empty()) return "";
  const int exit_status = verdicts::conclude(obligations).exit_status();
  if (!is_interrupted()) folder_.index().exit_status = exit_status;
  const bool has_verdict = ledger_.save(obligations);
  const bool has_index = folder_.save_index();
  if (const std::string why = folder_.latest().take_over(patience_at_end); !why.empty()) {
    return fmt::format("the result in {} could not be copied to the folder above it: {}",
                       folder_.path().string(), why);
  }
  if (has_verdict && has_index) return "";
  const auto file = has_verdict ? index_file : verdict_file;
  return file(folder_.path(), command_).string() + " could not be written";
}

// The verdict must include a failure to save the verdict itself.
report::output runner::save_ending(const report::output& result) {
  clear_progress();
  stop_servers();
  live_.stop();
  ledger_.begin();
  report::output whole = ended(result);
  const std::string problem = save_verdict(whole.obligations);
  if (problem.empty()) return whole;
  print_message("lockmark: " + printable(problem));
  ledger_.note_error(problem);
  whole = ended(result);
  save_verdict(whole.obligations);
  return whole;
}

int runner::finish(const report::output& result, const epilogue& after) {
  const report::output whole = save_ending(result);
  const std::string format = page_format(given_.output.format);
  if (format == "junit") return finish_with(whole, junit_text(whole, given_.saved));
  const std::string text = rendered(whole, format, given_.output.verbose);
  if (format != "text") return finish_with(whole, text);
  const bool is_summary = is_brief(stdout, given_.output.verbose);
  return finish_with(whole, text + (is_summary ? after.of_summary : after.of_full_text));
}

int runner::finish_printed(const report::output& result) {
  return finish_with(save_ending(result), "");
}

void runner::name_saved_results() {
  const std::string folder = folder_.path().string();
  const std::filesystem::path page = folder_.path() / page_name(command_);
  std::error_code ignored;
  log(fmt::format("{} and run folders: {}", command_, folder));
  if (is_interrupted()) {
    say(fmt::format("To continue:\n  {} {} --resume {}", own_name(context_), command_,
                    shell_word(folder)));
  } else if (std::filesystem::exists(page, ignored)) {
    say_instead_of_log("Report: " + printable(page.string()));
  }
}

int runner::finish_with(const report::output& whole, const std::string& text) {
  metrics_.show_conclusion(whole);
  is_finished_ = true;
  if (junit_) junit_.write(junit_text(whole, given_.saved));
  print_result(text);
  if (command_ != "run" && command_ != "try") name_saved_results();
  metrics_.finish(true);
  return verdicts::conclude(whole.obligations).exit_status();
}

}  // namespace lockmark::cli
