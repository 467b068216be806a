// The options of `lockmark faults`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/faults/faults_command.hpp"

namespace lockmark::cli {

command_action faults_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<fault_request>();
  app.add_option("scenarios", g->scenarios,
                 "scenarios to run, given as names, glob patterns, all, or job files with faults; "
                 "omit this argument to list the scenarios")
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
  declare_limits(app, g->limits);
  app.footer(
      "Exit status:\n"
      "  0  no safety violation was observed\n"
      "  1  a lock had a safety violation (even an expected one), was STUCK,\n"
      "     or missed a limit\n"
      "  2  usage error, or a run could not start\n"
      "  3  interrupted, or a run could not finish or did not inject its faults\n\n"
      "Examples:\n"
      "  lockmark faults holder_paused --locks redis/lua\n"
      "  lockmark faults 'redlock_*' --repeat 5\n"
      "  lockmark faults all --client my_lock.py --topologies redis\n"
      "  lockmark faults all --topologies zookeeper-3");
  return checked_action(app, *g, [c, g] { return run_faults(c, *g); });
}

}  // namespace lockmark::cli
