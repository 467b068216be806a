// lockmark job: what jobs there are, and what one of them does. Runs nothing.
#include <fmt/format.h>

#include <memory>

#include "harness/base/errors.hpp"
#include "program/commands/explain.hpp"
#include "program/console/declare.hpp"
#include "program/console/terminal.hpp"
#include "program/console/wrap.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/short_options.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

struct job_options {
  std::string what;
  std::string job;
  short_options given;
  std::vector<std::string> set;
};

std::string list_of_jobs() {
  std::string text;
  for (const auto& [name, yaml] : workloads::shipped_jobs()) {
    text += fmt::format("{:<34}  {}\n", name, idea_of(std::string(yaml)));
  }
  return text;
}

int tell(const job_options& g) {
  if (g.what == "list") {
    print_columns(list_of_jobs());
    return 0;
  }
  if (g.job.empty())
    throw usage_error("job {}: a job name or file is required; see lockmark job list", g.what);
  const job_text found = find_job_text(g.job);
  if (g.what == "show" && g.set.empty() && g.given == short_options{}) {
    print_result(found.yaml);
    return 0;
  }
  const named_job job = find_job(g.job, g.given, g.set);
  if (g.what == "show") {
    print_result(config::print_job(job.job));
  } else {
    print_columns(explained(job, idea_of(found.yaml)));
  }
  return 0;
}

}  // namespace

command_action job_command(CLI::App& app, const context&) {
  const auto g = std::make_shared<job_options>();
  app.add_option("action", g->what,
                 "list the built-in jobs, show a job as YAML, or explain what a job does and how "
                 "long it takes")
      ->check(CLI::IsMember({"list", "show", "explain"}))
      ->required();
  app.add_option("job", g->job, "job file or name of a built-in job")->type_name("JOB");
  declare_short(app, g->given);
  declare_set(app, g->set,
              "override a job key (repeatable); with an override, job show prints every key");
  app.footer(
      "Exit status:\n"
      "  0  success\n"
      "  2  the job does not exist or is invalid\n\n"
      "Examples:\n"
      "  lockmark job show contended >my.yaml\n"
      "  lockmark job explain faults/holder_paused --hold 3s");
  return [g] { return tell(*g); };
}

}  // namespace lockmark::cli
