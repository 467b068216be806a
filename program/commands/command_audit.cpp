// The options of `lockmark audit`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/audit/audit_command.hpp"

namespace lockmark::cli {
namespace {

void declare_audit_outputs(CLI::App& app, audit_options& g) {
  declare(app, "--accept", g.accept, "FILE",
          "do not fail on the cases and rules that this file lists, such as a copy of accept.txt "
          "from an earlier audit");
  g.output = {.format = "text", .out = "runs", .junit = ""};
  declare_output(app, g,
                 "parent of the folder for audit.html, audit.json, accept.txt and adapter.log");
  app.get_option("--verbose")->description("print every case with its trace");
}

}  // namespace

command_action audit_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<audit_options>();
  declare_targets(app, *g, how_many::one);
  declare_locks(app, *g, how_many::one);
  declare_set(app, *g);
  declare_each(app, "--case", g->plan.only, "ID",
               "run only the cases that match this id or glob pattern (repeatable)");
  app.add_flag("--list", g->plan.lists_only,
               "list the cases instead of running them; with --on, list those for this lock");
  declare(app, "--lease", g->lease, "TIME", "lease for the cases that let it expire, 1s to 10s");
  declare(app, "--session-timeout", g->session_timeout, "TIME",
          "session timeout for those cases (default: 3s on local: servers, otherwise 4s)");
  declare(app, "--budget", g->budget, "TIME",
          "keep generating sequences of calls and faults until the audit has taken this long");
  app.add_flag("--fail-fast", g->fail_fast,
               "start no more cases after the first finding that is not accepted");
  declare(app, "--seed", g->seed, "N", "seed of the generated sequences");
  app.add_option("--parallel", g->plan.lanes,
                 "number of cases that run at the same time (default: automatic on local: "
                 "servers, otherwise 12); lowered if the server has too few free connections")
      ->type_name("N")
      ->check(CLI::Range(1, 64));
  declare_audit_outputs(app, *g);
  app.footer(
      "Faults are injected only into lockmark's own connections and client processes. Only "
      "local: servers are killed and restarted. --set accepts options.NAME, prefix and "
      "connections.\n\n"
      "Exit status:\n"
      "  0  no case failed, apart from accepted ones\n"
      "  1  a case failed\n"
      "  2  usage error, no client could be started, or the adapter failed without a fault\n"
      "  3  no case failed, but the cases cannot support a pass, or interrupted\n\n"
      "Examples:\n"
      "  lockmark audit --on local:redis --client my_lock.py\n"
      "  lockmark audit --on local:redis --client redisson --case 'acquire.*'\n"
      "  lockmark audit --on local:redis --client my_lock.py --budget 10m --seed 7\n"
      "  lockmark audit --on tcp://127.0.0.1:8500 --client consul_lock.go\n"
      "  lockmark audit --on local:zookeeper --junit audit.xml --accept known.txt");
  return checked_action(app, *g, [c, g] { return run_audit(c, *g); });
}

}  // namespace lockmark::cli
