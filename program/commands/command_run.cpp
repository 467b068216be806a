#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/html/page.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "program/commands/explain.hpp"
#include "program/commands/run_summary.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/gate_channel.hpp"
#include "runner/execution/traces.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/runner.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/audit/slow_requests.hpp"
#include "studies/what_if/what_if.hpp"

namespace lockmark::cli {
namespace {

struct run_options : command_options {
  std::string job;
  limit_texts limits;
  bool explain = false;
  bool history = false;
  bool what_if = false;
  std::string budget;
};

// Own servers for the lock that is named: of the first form that it declares.
std::string usual_target(const catalogue& known, const config::job& job) {
  const std::string_view all = known.lock(job.lock).topologies;
  const std::string_view first = all.substr(0, all.find(' '));
  if (first == "memory") return "memory:";
  if (first == "exec") {
    throw usage_error(
        "--on: lock {} needs a server, such as local:redis or tcp://HOST:PORT, or the command of a "
        "lock client, such as 'exec:python3 my_lock.py'",
        job.lock);
  }
  return fmt::format("local:{}", first);
}

// The line about the limits ends the output, unless something else decides the verdict. Only the
// text format shares standard output with messages.
void print_run(const context& c, const run_options& g, const executed& done) {
  const std::string& format = g.output.format;
  const auto print_note = [&format](const std::string& line) {
    if (format == "text") return print_result(line + "\n");
    fmt::print(stderr, "{}\n", line);
  };
  const report::row summary = report::row_of(done.written);
  const auto& limits = done.written.limits;
  const bool is_complete = summary.complete && !summary.obligations.has(verdicts::kind::completed,
                                                                        verdicts::state::refuted);
  const bool ends_with_limits =
      !limits.verdict.empty() && is_complete && (!summary.failed() || limits.verdict == "FAILED");
  report::recorded_run shown = done.written;
  if (ends_with_limits && format == "text") shown.limits.verdict.clear();
  if (format != "junit") print_result(run_report(c, shown, done.folder, format, g.output.verbose));
  print_note("run folder: " + done.folder.string());
  if (ends_with_limits) {
    print_note(printable(limits.verdict + ": " + limits.text));
  }
}

std::string run_page(const std::filesystem::path& run_folder) {
  try {
    return report::html::page({run_folder});
  } catch (const usage_error& e) {
    return report::html::live_page({.command = "run", .error = e.what()}, {}, {});
  }
}

// The summary includes the limits and the reason for its verdict.
void print_brief_run(const context& c, const executed& done) {
  print_result(run_report(c, done.written, done.folder, "text", false));
  const std::filesystem::path page = done.folder / "report.html";
  if (std::error_code unknown; exists(page, unknown)) {
    print_result("Report: " + printable(page.string()) + "\n");
  }
}

// Says why the run ended early or with an error, before its results. Returns whether it did.
bool print_problem(const executed& done, const verdicts::verdict& v) {
  const std::string why = done.result.full_why();
  if (report::has_failed_probe(done.written) || why.empty()) return false;
  if (v.is() == verdicts::grade::undecided && why == v.reason() &&
      share_destination(stdout, stderr))
    return false;
  print_message("lockmark: " + why);
  return true;
}

// For text that follows the error itself.
void shorten_error(report::recorded_run& saved, const std::string& error) {
  const std::string shorter = "the run ended early";
  saved.run.why = saved.run.short_why = shorter;
  for (message& reason : saved.verdict.messages) {
    for (message::argument& each : reason.arguments) {
      if (each.text == error) each = {.text = shorter};
    }
  }
}

duration what_if_budget(const run_options& g) {
  if (g.budget.empty()) return what_if::usual_budget;
  if (!g.what_if) throw usage_error("--budget: it is the time for --what-if; add that option");
  const auto budget = config::parse_duration(g.budget);
  if (!budget || *budget <= duration{} || *budget > std::chrono::hours{24})
    throw usage_error("--budget: expected a duration of up to 24h, such as 2m, not {}",
                      config::in_quotes(g.budget));
  return *budget;
}

std::string target_of_run(const context& c, const run_options& g, const config::job& job) {
  if (g.target().empty() && !job.lock.empty()) return usual_target(c.known, job);
  return target_for(g.required_target(), is_own_client(job.lock));
}

// The targets that --explain checks a job against. If the run would need --on, any target will do.
std::vector<std::string> possible_targets(const context& c, const run_options& g,
                                          const config::job& job) {
  const bool implies_target =
      !job.lock.empty() && !c.known.lock(job.lock).topologies.starts_with("exec");
  if (implies_target || !g.target().empty()) return {target_of_run(c, g, job)};
  std::vector<std::string> all;
  for (const lock_kind& lock : c.known.locks()) {
    for (const std::string& form : words_in(lock.topologies, " ")) {
      if (form != "exec" && form != any_server_form)
        all.push_back(form == "memory" ? "memory:" : "local:" + form);
    }
  }
  return distinct(all);
}

// Throws what the run would throw before it contacts a server.
void check_without_running(const context& c, const run_options& g, const config::job& job) {
  const runner runs(c, g, "run");
  check_limit_operations(read_limits(g.limits), job);
  check_agent_options(g.agents);
  run_request request;
  request.job = job;
  request.history = g.history;
  std::exception_ptr first_error;
  for (const std::string& target : possible_targets(c, g, job)) {
    try {
      runs.check(job, target);
      return check_execution(c.known, target, request);
    } catch (const std::runtime_error&) {
      if (!first_error) first_error = std::current_exception();
    }
  }
  std::rethrow_exception(first_error);
}

int measure_run(const context& c, const run_options& g, runner& runs, const planned_run& plan) {
  const auto limits = read_limits(g.limits);
  const duration budget = what_if_budget(g);
  const std::string target = target_of_run(c, g, plan.job);
  runs.check(plan.job, target);
  check_limit_operations(limits, plan.job);

  run_request request;
  request.history = g.history;
  std::optional<gate_channel> gate = gate_channel::inherited();
  if (gate) request.gate = &*gate;
  request.limits = limits;
  request.is_enough = watch_limits(limits);
  request.on_finding = [&runs](const std::string& sentence) {
    runs.say("lockmark: pre-run check: " + sentence);
  };
  resolved_target& where = runs.servers(target, inject::needs_of(plan.job));
  executed done = runs.measure(plan, where, std::move(request));
  if (done.sent_to_gate) return 0;
  if (!gate && runs.host().starts_processes() && should_record_requests(done.result)) {
    runs.announce(plan.row, "recording the requests of one cycle and one hand-off");
    done.written.waits.requests = record_requests(c.known, where, done.result);
    runs.clear_progress();
    runs.save_run(done);
  }
  if (g.what_if) what_if::experiment(runs, plan, {target, budget, g.output.quiet}, done);

  const bool is_summary = g.output.format == "text" && is_brief(stdout, g.output.verbose);
  const report::output result{.cases = {report::test_case_of(done.written)},
                              .obligations = report::row_of(done.written).obligations};
  const verdicts::verdict v = verdicts::conclude(result.obligations);
  const bool is_one_text = g.output.format == "text" && share_destination(stdout, stderr);
  if (print_problem(done, v)) {
    if (is_one_text) shorten_error(done.written, done.result.full_why());
  } else if (v.is() == verdicts::grade::error && !is_one_text) {
    print_message("lockmark: " + v.reason());
  }
  if (!is_summary) print_run(c, g, done);
  if (runs.has_live_report()) runs.save_run_page(run_page(done.folder), result);
  if (is_summary) print_brief_run(c, done);
  const verdicts::verdict with_files = verdicts::conclude(runs.ended(result).obligations);
  if (with_files.is() == verdicts::grade::error && v.is() != verdicts::grade::error) {
    print_message("lockmark: " + with_files.reason());
  }
  return g.output.format == "junit" ? runs.finish(result) : runs.finish_printed(result);
}

// A gate passes its own defaults with --set too, so they must not be refused.
bool is_side_of_gate() {
  return std::getenv(dependency_memo_variable) != nullptr;
}

int run_one_job(const context& c, const run_options& g) {
  const job_template source = job_or_replay(g.job, g);
  const planned_run plan{
      .row = source.name(), .scenario = source.name(), .job = job_with_lock(c.known, source, g)};
  const auto check_settings = [&] {
    if (!is_side_of_gate()) report_unused(unused_settings(source, g, plan.job), g);
  };
  what_if_budget(g);
  if (g.explain) {
    check_settings();
    preview_trace(plan.job);
    check_without_running(c, g, plan.job);
    print_columns(explained({source.name(), plan.job}, idea_of(source.text().yaml)));
    if (g.what_if)
      print_result(fmt::format("--what-if then adds short runs for about {}.\n",
                               config::print_duration(what_if_budget(g))));

    return 0;
  }
  runner runs(c, g, "run");
  return runs.conduct(source.name(), plan.job.lock.empty() ? "lockmark run" : plan.job.lock, [&] {
    check_settings();
    return measure_run(c, g, runs, plan);
  });
}

}  // namespace

command_action run_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<run_options>();
  declare_job(app, g->job);
  g->output = {.format = "text", .out = "runs", .junit = ""};
  declare_load_command(app, *g, how_many::one, "folder in which to create the run folder");
  app.add_flag("--explain", g->explain,
               "describe what the job does and how long it takes, without running it");
  declare_limits(app, g->limits);
  app.add_flag("--history", g->history,
               "also write history.edn for Jepsen's checkers; each acquire and release takes about "
               "400 bytes on disk");
  app.add_flag("--what-if", g->what_if,
               "after the run, measure what more clients, a larger pool, more keys, half the hold, "
               "a faster retry or no added round trip would change; this adds load for a minute");
  app.add_option("--budget", g->budget, "time for the short runs of --what-if (default: 1m)")
      ->type_name("TIME");
  app.footer(
      "Exit status:\n"
      "  0  mutual exclusion held or was not tested\n"
      "  1  safety violation, STUCK lock, or a failed --fail or --require check\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  the run was interrupted or INVALID; a run that is INVALID only because of\n"
      "     host noise still passes if it meets all its limits\n\n"
      "Examples:\n"
      "  lockmark run contended --on local:redis --duration 10s\n"
      "  lockmark run contended --on local:redis --what-if\n"
      "  lockmark run open_rate --on redis://10.0.0.1 --rate 100/s --require 'p99<20ms'\n"
      "  lockmark run my.yaml --on zookeeper://zk1,zk2,zk3 --lock zookeeper/sequential\n\nJob "
      "keys:\n" +
      config::help_text());
  return checked_action(app, *g, [c, g] { return run_one_job(c, *g); });
}

}  // namespace lockmark::cli
