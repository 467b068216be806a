// The options of `lockmark claims`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/claims/claims_command.hpp"

namespace lockmark::cli {

command_action claims_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<claims_options>();
  app.add_option("claims", g->ids, "claims to test, such as 3 or 7c (default: all)")
      ->type_name("CLAIM");
  auto* const quick =
      app.add_flag("--quick", g->quick,
                   "run each benchmark three times and each fault scenario once (the default)");
  app.add_flag("--full", g->full,
               "run each benchmark five times and each fault scenario 20 times; testing all claims "
               "takes about five hours")
      ->excludes(quick);
  app.add_flag("--list", g->list,
               "list the claims and their predicted results without running anything");
  g->output.out = "runs/claims";
  declare_load_command(app, *g, how_many::several,
                       "folder for claims.html, claims.md, claims.json and the run folders");
  app.footer(
      "Exit status:\n"
      "  0  all experiments ran, regardless of their results\n"
      "  2  usage error, or an experiment could not run\n"
      "  3  interrupted, a run was incomplete, or INVALID runs left a claim open\n\n"
      "Examples:\n"
      "  lockmark claims --list\n"
      "  lockmark claims 3a 7d");
  return checked_action(app, *g, [c, g] { return run_claims(c, *g); });
}

}  // namespace lockmark::cli
