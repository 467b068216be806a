// A demo that breaks a common lock recipe on a temporary Redis server, and then repairs it.
#include <filesystem>
#include <memory>
#include <vector>

#include "program/commands/try_output.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/next_step.hpp"
#include "runner/runner.hpp"

namespace lockmark::cli {
namespace {

report::recorded_run play(runner& runs, const try_scene& scene) {
  // The pause hits the second hold, because the first one may begin before holds are recorded.
  // It ends during the third. The think time lets the lock change hands.
  std::vector<std::string> settings{"faults.1.at=1800ms", "faults.1.for=2500ms", "load.think=100ms",
                                    "stop.duration=5s"};
  settings.insert(settings.end(), scene.settings.begin(), scene.settings.end());
  const config::job job = job_template("faults/stale_release").resolve({}, {.defaults = settings});
  const planned_run plan{.row = scene.title, .scenario = "stale_release", .job = job};
  report::recorded_run run =
      runs.measure(plan, runs.servers("local:redis", inject::needs_of(job))).written;
  runs.stop_servers();
  return run;
}

int tour(const context& c, const command_options& g, runner& runs) {
  const std::string next = own_name(c) + " run contended --on redis://HOST:6379";
  series_progress& progress = runs.use_progress_bar();
  progress.set_runs_in_all(try_scenes().size());
  std::vector<report::recorded_run> made;
  for (const try_scene& scene : try_scenes()) {
    if (runner::is_interrupted()) break;
    progress.log(scene.title);
    made.push_back(play(runs, scene));
    progress.count_run(true);
    const report::output so_far = try_output(made, next);
    if (!verdicts::conclude(so_far.obligations).is_green()) break;
    runs.publish(so_far);
  }
  const report::output demo = runs.ended(try_output(made, next));
  runs.clear_progress();
  print_result(rendered(demo, "text", g.output.verbose));
  if (!made.empty()) {
    runs.save_report(demo);
    print_result("Report: " + printable((runs.folder().path() / "report.html").string()) + "\n");
  }
  return runs.finish_printed(demo);
}

}  // namespace

command_action try_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<command_options>();
  g->output.out = "runs/try";
  declare(app, "--out", g->output.out, "DIR", "folder for report.html and the run folders");
  app.add_flag("--quiet", g->output.quiet, "suppress progress messages");
  declare_verbose(app, g->output.verbose);
  declare_metrics(app, g->metrics);
  app.footer(
      "Exit status:\n"
      "  0  the demo completed\n"
      "  2  Redis could not be started\n"
      "  3  interrupted, or a run was incomplete\n\n"
      "Example:\n"
      "  lockmark try");
  return [c, g] {
    runner runs(c, *g, "try");
    return runs.conduct("try", "lockmark try", [&] { return tour(c, *g, runs); });
  };
}

}  // namespace lockmark::cli
