// A tour without questions: a lock of many articles is broken on one Redis, before the user's eyes,
// and then held.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <vector>

#include "harness/report/hold_bars.hpp"
#include "harness/report/html/page.hpp"
#include "harness/report/row.hpp"
#include "harness/report/run_text.hpp"
#include "harness/report/text.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/next_step.hpp"
#include "runner/runner.hpp"

namespace lockmark::cli {
namespace {

struct scene {
  const char* title;
  const char* story;
  const char* job;
  std::vector<std::string> set;
  const char* seen;  // said if two held the key
  const char* not_seen;
};

std::vector<scene> scenes() {
  return {
      {"1. Acquire with SET NX PX, release with DEL",
       "Four processes compete for one key. Each holds it for 1.5 s with a lease of 2 s. The first "
       "holder is paused for 3 s, as it might be by garbage collection or a VM migration. When it "
       "resumes, it deletes the key without checking who owns it.",
       "faults/stale_release",
       {"lock=redis/set_nx_px", "options.release=del"},
       "The lease expired during the pause, so a second client acquired the lock. The first client "
       "then deleted the second client's key, which let a third client acquire the lock as well.",
       "No two clients held the lock at once in this run."},
      {"2. Check the owner before releasing",
       "The scenario is the same, but a Lua script now deletes the key only if the client still "
       "owns it.",
       "faults/stale_release",
       {"lock=redis/lua"},
       "Clients no longer delete each other's keys. However, a client that is paused for longer "
       "than its lease still continues to work as if it held the lock.",
       "No two clients held the lock at once in this run."},
      {"3. Also check the lease before using the resource",
       "Each client now tracks when its lease expires and stops using the protected resource at "
       "that time.",
       "faults/stale_release",
       {"lock=redis/lua", "holder=careful"},
       "This violation is unexpected. Please report it as a lockmark bug.",
       "Only one client held the lock at a time. One risk remains: a request can still be in "
       "flight when the lease expires. A fencing token lets the resource reject such a request."},
  };
}

std::size_t text_width() {
  return std::min<std::size_t>(width_of(stdout), 100);
}

void print_wrapped(const std::string& text) {
  for (const std::string& line : report::wrapped(text, text_width())) fmt::print("{}\n", line);
}

report::recorded_run play(runner& runs, const scene& s) {
  fmt::print("\n{}\n", s.title);
  print_wrapped(s.story);
  std::fflush(stdout);
  const config::job job = job_template(s.job).resolve({}, {.defaults = s.set});
  const planned_run plan{.row = s.title, .scenario = "stale_release", .job = job};
  report::recorded_run run =
      runs.measure(plan, runs.servers("local:redis", inject::needs_of(job))).written;
  runs.stop_servers();
  const auto& examples = run.content.at("safety").at("examples");
  fmt::print("\n{}", report::hold_bars(examples, text_width()));
  if (!examples.empty()) fmt::print("(X: two clients held the lock at once)\n");
  print_wrapped(report::verdict_sentence(run));
  print_wrapped(examples.empty() ? s.not_seen : s.seen);
  std::fflush(stdout);
  return run;
}

int tour(const context& c, const command_options& g, runner& runs) {
  print_wrapped(
      "A lock should have only one holder at a time. This demo starts a temporary Redis server and "
      "shows how a common lock recipe fails. It takes about half a minute.");
  std::vector<std::filesystem::path> folders;
  // The violations are the point of the demo, which only has to complete.
  report::output demo;
  for (const scene& s : scenes()) {
    if (interrupts() > 0) break;
    const report::recorded_run run = play(runs, s);
    folders.emplace_back(std::filesystem::path(g.output.out) / run.name);
    if (const report::row r = report::row_of(run); r.fell_short) {
      print_message("lockmark: " + text_of(r.reasons.front()));
      demo.obligations.leave_open(verdicts::kind::completed, r.reasons.front());
      break;
    }
    demo.obligations.prove(verdicts::kind::completed, 1);
  }
  if (!folders.empty()) {
    runs.save_report({.html = [&](const verdicts::verdict&) {
      return report::html::page(folders, report::html::order::as_given);
    }});
  }
  if (!verdicts::conclude(runs.ended(demo).obligations).is_green())
    return runs.finish_printed(demo);
  const std::filesystem::path page = std::filesystem::path(g.output.out) / "report.html";
  fmt::print(
      "\n"
      "Full report: {}\n"
      "Next, load-test your own server, or test every Redis lock with a paused holder:\n"
      "  {name} run contended --on redis://YOUR-HOST:6379\n"
      "  {name} faults holder_paused --locks 'redis/*'\n",
      page.string(), fmt::arg("name", own_name(c)));
  return runs.finish_printed(demo);
}

}  // namespace

command_action try_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<command_options>();
  g->output.out = "runs/try";
  declare(app, "--out", g->output.out, "DIR", "folder for report.html and the run folders");
  app.add_flag("--quiet", g->output.quiet, "suppress progress messages");
  declare_metrics(app, g->metrics);
  app.footer(
      "Exit status:\n"
      "  0  the demo completed\n"
      "  2  Redis could not be started\n"
      "  3  interrupted, or a run was incomplete\n\n"
      "Example:\n"
      "  lockmark try");
  return [c, g] {
    runner runs(c, *g, "try", g->output.out);
    return runs.conduct("try", "lockmark try", [&] { return tour(c, *g, runs); });
  };
}

}  // namespace lockmark::cli
