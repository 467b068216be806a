#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>

#include "harness/report/junit.hpp"
#include "harness/report/run_text.hpp"
#include "program/commands/explain.hpp"
#include "program/commands/run_summary.hpp"
#include "program/console/declare.hpp"
#include "program/console/output_file.hpp"
#include "program/console/progress.hpp"
#include "program/console/terminal.hpp"
#include "program/console/wrap.hpp"
#include "program/runner/agents.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/execute.hpp"
#include "program/runner/gate_channel.hpp"
#include "program/runner/jobs.hpp"
#include "program/runner/limits.hpp"
#include "program/runner/short_options.hpp"
#include "program/runner/traces.hpp"
#include "program/runner/watching.hpp"

namespace lockmark::cli {
namespace {

struct run_options {
  std::string job;
  std::string target;
  short_options given;
  std::vector<std::string> set;
  std::string out = "runs";
  std::string junit;
  std::string format = "text";
  limit_texts limits;
  bool explain = false;
  bool history = false;
  bool quiet = false;
  bool verbose = false;
  watching watched;
  agent_options agents;
};

// Own servers for the lock that is named: of the first form that it declares.
std::string usual_target(const catalogue& known, const config::job& job) {
  const std::string_view all = known.lock(job.lock).topologies;
  const std::string_view first = all.substr(0, all.find(' '));
  if (first == "memory") return "memory:";
  if (first == "exec") {
    throw usage_error(
        "--on: lock {} needs the command of a lock client, such as "
        "'exec:python3 my_lock.py'",
        job.lock);
  }
  return fmt::format("local:{}", first);
}

executed measure(const context& c, const run_options& g, const named_job& job,
                 const std::vector<gate::threshold>& limits, metrics::exporter* exporter,
                 agent_group* from) {
  progress_display display(job.name, g.quiet);
  const std::string target = g.target.empty() ? usual_target(c.known, job.job) : g.target;
  if (target.starts_with("local:")) display.announce("starting servers");
  resolved_target where = resolve_target(target, inject::needs_of(job.job));
  display.announce("connecting");
  run_request e{job.job, job.name, g.out, c.arguments, {}, {}, exporter};
  e.history = g.history;
  e.from = from;
  std::optional<gate_channel> gate = gate_channel::inherited();
  if (gate) e.gate = &*gate;
  e.is_enough = watch_limits(limits);
  e.on_finding = [&display, &g](const std::string& sentence) {
    if (g.quiet) return;
    display.clear();
    fmt::print(stderr, "lockmark: pre-run check: {}\n", sentence);
  };
  e.on_progress = [&display](const run::progress& p) { display.show(p); };
  return execute(c.known, where, std::move(e));
}

// What a terminal shows, or run.json, beside which nothing else may stand on stdout.
void print_run(const context& c, const executed& done, bool is_data, bool verbose) {
  if (is_data) {
    fmt::print("{}\n", done.written.content.dump(2));
  } else {
    fmt::print("{}", run_text(c, done.written, done.folder, verbose));
  }
  fmt::print(is_data ? stderr : stdout, "run folder: {}\n", done.folder.string());
}

// Prints the limits that a complete and valid run breaks, and adds them to the JUnit case.
bool breaks_limits(const std::vector<gate::threshold>& limits, const executed& done,
                   report::test_case& c, bool is_data) {
  const bool measured = done.result.verdict.valid || done.result.verdict.invalid_only_for_errors;
  if (done.result.how != run::ending::complete || !measured) return false;
  const auto broken = broken_limits(limits, done.written);
  if (broken.empty()) return false;
  const std::string early =
      done.ended_early ? "; the run ended early because it could no longer meet the limit" : "";
  const std::string message = fmt::format("{}{}", fmt::join(broken, "; "), early);
  fmt::print(is_data ? stderr : stdout, "FAILED: {}\n", message);
  if (c.how != report::test_case::outcome::failed) {
    c.how = report::test_case::outcome::failed;
    c.type = "threshold";
    c.message = message;
  }
  return true;
}

int run(const context& c, const run_options& g) {
  interrupts();
  if (g.job.empty() && g.given.trace.empty()) {
    throw usage_error("a job or --trace is required; the built-in jobs are {}",
                      shipped_job_names());
  }
  const std::string name = g.job.empty() ? replay_job : g.job;
  const named_job job = find_job(name, g.given, g.set);
  if (g.explain) {
    print_columns(explained(job, idea_of(find_job_text(name).yaml)));
    return 0;
  }
  if (g.target.empty() && job.job.lock.empty()) {
    throw usage_error(
        "--on: a target is required, such as redis://host:port, local:redis, local:zookeeper, "
        "local:mysql or 'memory:'");
  }
  if (!job.job.trace_file.empty()) recording_of(job.job.trace_file);  // before servers start
  const auto exporter = start_watching(g.watched);
  const auto limits = read_limits(g.limits);
  const output_file junit("--junit", g.junit);
  const auto from = gather_agents(g.agents, g.quiet);
  std::optional<executed> done;
  try {
    done = measure(c, g, job, limits, exporter.get(), from.get());
  } catch (const std::exception& e) {
    const std::string lock = job.job.lock.empty() ? "lockmark run" : job.job.lock;
    if (junit) junit.write(report::junit_xml({report::unmeasured(job.name, lock, e.what())}));
    throw;
  }
  if (done->sent_to_gate) return 0;
  const bool is_data = g.format == "json";
  print_run(c, *done, is_data, g.verbose);
  report::test_case said = report::test_case_of(done->written);
  bool broken = false;
  try {
    broken = breaks_limits(limits, *done, said, is_data);
  } catch (const usage_error& e) {
    if (junit) junit.write(report::junit_xml({report::unmeasured(job.name, said.name, e.what())}));
    throw;
  }
  if (junit) junit.write(report::junit_xml({said}));
  std::fflush(stdout);
  if (!done->result.why.empty()) fmt::print(stderr, "lockmark: {}\n", done->result.why);
  end_watching(exporter.get());
  const int status = exit_status(done->result);
  return broken ? 1 : status;
}

}  // namespace

command_action run_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<run_options>();
  app.add_option(
         "job", g->job,
         "job file or name of a built-in job, optional with --trace; the built-in jobs are " +
             shipped_job_names())
      ->type_name("JOB");
  app.add_option("--on", g->target, "servers to test: a URL, local:NAME or memory:")
      ->type_name("TARGET")
      ->envname("LOCKMARK_TARGET");
  declare_short(app, g->given);
  declare_set(app, g->set,
              "override a job key (repeatable); takes precedence over options such as --hold");
  app.add_flag("--explain", g->explain,
               "describe what the job does and how long it takes, without running it");
  declare(app, "--out", g->out, "DIR", "folder in which to create the run folder");
  declare_format(app, g->format, "output format; json prints the contents of run.json",
                 {"text", "json"});
  declare(app, "--junit", g->junit, "FILE", "also write the verdict to this file as JUnit XML");
  declare_limits(app, g->limits);
  app.add_flag("--history", g->history,
               "also write history.edn for Jepsen's checkers; each acquire and release takes about "
               "400 bytes on disk");
  app.add_flag("--quiet", g->quiet, "suppress progress messages");
  declare_verbose(app, g->verbose);
  declare_watching(app, g->watched);
  declare_agents(app, g->agents);
  app.footer(
      "Exit status:\n"
      "  0  mutual exclusion held or was not tested\n"
      "  1  safety violation, STUCK lock, or a failed --fail or --require check\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  the run was interrupted or INVALID\n\n"
      "Examples:\n"
      "  lockmark run contended --on local:redis --duration 10s\n"
      "  lockmark run open_rate --on redis://10.0.0.1 --rate 100/s --require 'p99<20ms'\n"
      "  lockmark run my.yaml --on zookeeper://zk1,zk2,zk3 --lock zookeeper/sequential\n\nJob "
      "keys:\n" +
      config::help_text());
  return [c, g] { return run(c, *g); };
}

}  // namespace lockmark::cli
