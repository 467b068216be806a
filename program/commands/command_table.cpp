// The options of `lockmark table`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/table/table_maker.hpp"

namespace lockmark::cli {
namespace {

void declare_table_outputs(CLI::App& app, table_options& g) {
  declare_table_view(app, g.language, g.wide);
  app.add_option("--order", g.order,
                 "row order: speed puts the fastest lock first, and article groups locks by "
                 "backend (default: speed, or article with --full and --preset)")
      ->check(CLI::IsMember({"speed", "article"}));
  app.add_flag("--again", g.again,
               "with --resume, also repeat the runs that lost CPU time to the hypervisor or other "
               "programs")
      ->needs(app.get_option("--resume"));
}

void declare_table_depth(CLI::App& app, table_options& g) {
  auto* const quick = app.add_flag(
      "--quick", g.quick,
      "compare ten common locks, with one row per lock; takes 3 to 6 minutes (the default)");
  auto* const full = app.add_flag("--full", g.full,
                                  "test every lock on every topology with three short runs each; "
                                  "takes about three hours")
                         ->excludes(quick);
  auto* const preset =
      app.add_option("--preset", g.preset,
                     "topologies measures success rate and TPS by lock and cluster mode, with "
                     "10,000 samples per row; takes at most ten minutes")
          ->check(CLI::IsMember({"topologies"}))
          ->excludes(quick, full);
  app.add_option("--sweep", g.sweep_text,
                 "measure each lock at several values of a job key, such as clients=4,16,64 or "
                 "lease=3s,10s; each value gets its own verdict, and with --require the "
                 "conclusion names the values that meet it")
      ->type_name("KEY=A,B,C")
      ->excludes(full, preset);
  app.add_option("--repeats,--repeat", g.repeats,
                 "number of runs per row (default: 3, or 5 with --scenarios that do not write, or "
                 "1 with --preset)")
      ->type_name("N")
      ->check(CLI::Range(1, 1000));
}

}  // namespace

command_action table_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<table_options>();
  declare_table_depth(app, *g);
  declare(app, "--topologies", g->topologies, "TOPOLOGY",
          "use only the topologies that match these glob patterns");
  app.add_option("--scenarios", g->scenarios,
                 "comma-separated job files or built-in jobs to run, each with a table of its own "
                 "(default: peak, one_client and contended in one table)")
      ->type_name("JOB")
      ->delimiter(',');
  declare(app, "--targets", g->targets_file, "FILE",
          "YAML file that lists the clusters to test, one 'name: URL' per line");
  g->output = {.format = "text", .out = "runs", .junit = ""};
  declare_load_command(
      app, *g, how_many::several,
      "folder for the table files (Markdown, CSV and JSON), report.html and the run folders");
  declare_limits(app, g->limits);
  // After --locks, which must go on taking several words.
  app.add_option("jobs", g->jobs, "the same as --scenarios")->type_name("JOB");
  declare_table_outputs(app, *g);
  app.footer(
      "Exit status (the first that applies to any row or value of a sweep):\n"
      "  1  a lock had a safety violation, was STUCK, or missed a limit\n"
      "  2  usage error, or a server did not start or was unreachable\n"
      "  3  a run was interrupted or INVALID\n"
      "  0  success\n\n"
      "Examples:\n"
      "  lockmark table\n"
      "  lockmark table my.yaml --on local:redis --locks setnx,lua --require 'p99<1s'\n"
      "  lockmark table --on local:redis --locks redis/lua --client my_lock.py\n"
      "  lockmark table --on local:redis --sweep clients=4,16,64\n"
      "  lockmark table --on local:redis --sweep hold=1ms,5ms --require 'p99<200ms'\n"
      "  lockmark table --on redis://10.0.0.1 --locks 'redis/*' --scenarios contended");
  return checked_action(app, *g, [c, g] { return run_table(c, *g); });
}

}  // namespace lockmark::cli
