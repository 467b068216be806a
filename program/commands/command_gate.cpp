// The options of `lockmark gate`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/gate_command.hpp"

namespace lockmark::cli {
namespace {

void declare_sides(CLI::App& app, gate_options& g) {
  declare_job(app, g.job);
  declare_each(
      app, "--baseline", g.baseline, "SIDE",
      "settings for the baseline only: any of on=TARGET, lock=LOCK, client=FILE, clients=N, "
      "rate=RATE, a job's KEY=VALUE, and with=PATH to run another lockmark executable");
  declare_each(app, "--candidate", g.candidate, "SIDE",
               "settings for the candidate only, in the same form as --baseline");
  declare(
      app, "--against", g.against, "RUN",
      "use stored runs or the folder of an earlier gate session as the baseline; slower timings "
      "only produce a warning if there are fewer than ten runs or they come from another machine");
}

void declare_depth(CLI::App& app, gate_options& g) {
  auto* const quick = app.add_flag("--quick", g.quick,
                                   "skip the p99 metrics, so that slow jobs need "
                                   "shorter blocks, and take fewer pairs");
  app.add_flag("--full", g.full,
               "measure each block until it has enough attempts for p99 (the default)")
      ->excludes(quick);
  declare(app, "--block", g.block, "DURATION", "how long to measure each block, such as 20s");
  app.add_option(
         "--metrics", g.compared,
         fmt::format(
             "comma-separated metrics to compare, chosen from {} (default: all that were measured)",
             gate::known_metric_names()))
      ->type_name("METRIC")
      ->delimiter(',');
  declare_each(app, "--tolerate", g.tolerated, "METRIC=SHARE",
               "size of the regression to tolerate in a metric, such as p99=20% (repeatable)");
  declare_limits(app, g.limits);
}

void declare_outputs(CLI::App& app, gate_options& g) {
  declare(app, "--history", g.history, "FILE",
          "append the result to this file as one line of JSON");
  declare(app, "--otava", g.otava, "FILE",
          "export the --history file to this file as CSV for Apache Otava");
  declare(app, "--benchmark-json", g.benchmark_json, "FILE",
          "also write the candidate's metrics to this file for github-action-benchmark");
  declare(app, "--bencher-json", g.bencher_json, "FILE",
          "also write the candidate's metrics to this file in Bencher Metric Format");
  app.add_option("--bmf-version", g.bmf_version,
                 "version of the Bencher Metric Format for --bencher-json and the session's "
                 "bencher.json; new Bencher projects use version 1")
      ->check(CLI::IsMember({0, 1}))
      ->capture_default_str();
  declare(app, "--commit", g.commit, "SHA",
          "commit of your project to record (default: LOCKMARK_COMMIT, the CI system's commit "
          "variable, or HEAD in the working directory)");
}

}  // namespace

command_action gate_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<gate_options>();
  declare_sides(app, *g);
  declare_depth(app, *g);
  g->output = {.format = "text", .out = "runs", .junit = ""};
  declare_load_command(app, *g, how_many::one,
                       "folder in which to create the session folder and its run folders");
  declare_outputs(app, *g);
  app.footer(
      "The target, lock and load options apply to both sides. --seed also determines the order of "
      "the sides; by default, the gate chooses a new seed and prints it.\n\n"
      "Exit status:\n"
      "  0  PASS or WARNING\n"
      "  1  REGRESSION\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  INCONCLUSIVE or INVALID\n\n"
      "Examples:\n"
      "  lockmark gate uncontended --on local:redis \\\n"
      "    --baseline client=old/my_lock.py --candidate client=my_lock.py\n"
      "  lockmark gate contended --baseline on=redis://old --candidate on=redis://new\n"
      "  lockmark gate uncontended --on local:redis --candidate lock=redis/redisson\n"
      "  lockmark gate contended --on local:redis --baseline with=../main/lockmark");
  return checked_action(app, *g, [c, g] { return run_gate(c, *g); });
}

}  // namespace lockmark::cli
