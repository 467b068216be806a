// lockmark merge: the run of which agents kept their parts, because their coordinator was lost.
#include <fmt/format.h>

#include <filesystem>
#include <memory>

#include "harness/analysis/saving/folder.hpp"
#include "harness/engine/agents/merge_parts.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/rows/row.hpp"
#include "program/commands/run_summary.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "runner/console/terminal.hpp"

namespace lockmark::cli {
namespace {

struct merge_options {
  std::vector<std::string> folders;
  std::string out = "runs";
};

int merge(const context& c, const merge_options& g) {
  const real_clock clock;
  agents::parts parts(clock, {g.folders.begin(), g.folders.end()});
  config::job job = parts.job();
  const lock_kind& lock = c.known.lock_for(job);
  run::run_folder folder(std::filesystem::path(g.out) / fmt::format("{}-merged", parts.run_id()),
                         job);
  run::result r;
  try {
    r = parts.merge(
        lock, c.known.workload(job.workload), "merged",
        [&folder](const run::result& known) { folder.begin(known); },
        [&folder](const run::interval& i, std::int64_t at_ns) { folder.add(i, at_ns); });
  } catch (const usage_error&) {
    std::filesystem::remove_all(folder.path());
    throw;
  }
  const report::recorded_run written{folder.path().filename().string(), folder.finish(r)};
  const bool is_short = is_brief(stdout, false);
  print_result(run_report(c, written, folder.path(), "text", !is_short));
  if (!is_short) {
    print_result(fmt::format("run folder: {}\n", folder.path().string()));
    print_message("lockmark: " + r.why);
  }
  return report::row_of(written).verdict().exit_status();
}

}  // namespace

command_action merge_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<merge_options>();
  app.add_option("folders", g->folders, "folders of partial results, one from each agent")
      ->type_name("DIR")
      ->required();
  declare(app, "--out", g->out, "DIR", "folder in which to create the merged run folder");
  app.footer(
      "Use this command if the coordinator was lost during a run. The merged measurement ends at "
      "the last half-second interval that every agent recorded.\n\n"
      "Exit status:\n"
      "  1  the lock had a safety violation\n"
      "  2  usage error\n"
      "  3  the results were merged (a merged run always counts as incomplete)\n\n"
      "Example:\n"
      "  lockmark merge runs/part-*");
  return [c, g] { return merge(c, *g); };
}

}  // namespace lockmark::cli
