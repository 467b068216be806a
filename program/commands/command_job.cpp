// lockmark job: what jobs there are, and what one of them does. Runs nothing.
#include <fmt/format.h>

#include <memory>

#include "harness/base/errors.hpp"
#include "harness/base/redact.hpp"
#include "program/commands/explain.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/traces.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/servers/lock_names.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

struct job_options : command_options {
  std::string what;
  std::string job;
};

// A terminal does not get the fault scenarios, which have their own list.
std::string list_of_jobs() {
  const bool is_terminal = is_brief(stdout, false);
  std::string text;
  for (const auto& [name, yaml] : workloads::shipped_jobs()) {
    if (is_terminal && name.starts_with("faults/")) continue;
    text += fmt::format("{:<{}}  {}\n", name, is_terminal ? 17 : 34, idea_of(std::string(yaml)));
  }
  return is_terminal ? text + "\nFault scenarios: lockmark faults\n" : text;
}

int tell(const context& c, const job_options& g) {
  if (g.what == "list") {
    print_columns(list_of_jobs());
    return 0;
  }
  if (g.job.empty())
    throw usage_error("job {}: a job name or file is required; see lockmark job list", g.what);
  const job_text found = find_job_text(g.job);
  if (g.what == "show" && g.set.empty() && g.load == short_options{} && g.lock_settings().empty()) {
    print_result(without_logins(found.yaml));
    return 0;
  }
  const job_template source(g.job);
  const named_job job = {found.name, job_with_lock(c.known, source, g)};
  report_unused(unused_settings(source, g, job.job), g);
  if (g.what == "show") {
    print_result(without_logins(config::print_job(job.job)));
  } else {
    preview_trace(job.job);
    print_columns(explained(job, idea_of(found.yaml)));
  }
  return 0;
}

}  // namespace

command_action job_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<job_options>();
  app.add_option("action", g->what,
                 "list the built-in jobs, show a job as YAML, or explain what a job does and how "
                 "long it takes")
      ->check(CLI::IsMember({"list", "show", "explain"}))
      ->required();
  app.add_option("job", g->job, "job file or name of a built-in job")->type_name("JOB");
  declare_locks(app, *g, how_many::one);
  declare_load(app, *g);
  declare_set(app, *g);
  app.footer(
      "With an option that changes the job, job show prints every key.\n\n"
      "Exit status:\n"
      "  0  success\n"
      "  2  the job does not exist or is invalid\n\n"
      "Examples:\n"
      "  lockmark job show contended >my.yaml\n"
      "  lockmark job explain faults/holder_paused --hold 3s");
  return checked_action(app, *g, [c, g] { return tell(c, *g); });
}

}  // namespace lockmark::cli
