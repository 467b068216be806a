#include "program/options/groups.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "program/options/combinations.hpp"
#include "program/options/declare.hpp"
#include "program/options/password_command.hpp"
#include "program/options/resume.hpp"
#include "runner/agents/agents.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/jobs.hpp"

namespace lockmark::cli {
namespace {

bool has_option(const CLI::App& app, const std::string& name) {
  return app.get_option_no_throw(name) != nullptr;
}

void declare_unless_present(CLI::App& app, const std::string& name, std::string& to,
                            const std::string& type, const std::string& help) {
  if (!has_option(app, name)) declare(app, name, to, type, help);
}

// An option with one value, which becomes the only element of `to`.
CLI::Option* declare_single(CLI::App& app, const std::string& name, std::vector<std::string>& to,
                            const std::string& type, const std::string& help) {
  const auto store = [&to](const std::string& value) {
    if (!value.empty()) to = {value};
  };
  return app.add_option_function<std::string>(name, store, help)->type_name(type);
}

void declare_agents(CLI::App& app, agent_options& to) {
  app.add_option("--agents", to.agents,
                 "number of agents that generate the load from other machines")
      ->type_name("N")
      ->check(CLI::Range(1, 1'000));
  declare(app, "--hosts", to.hosts, "HOST,...",
          "start an agent on each host over ssh; the login must work without a prompt");
  declare(app, "--launch", to.launch, "COMMAND",
          "shell command that starts the agents, such as 'mpirun -n 3 lockmark agent'; it receives "
          "LOCKMARK_JOIN and LOCKMARK_INVITATION in its environment");
  declare(app, "--listen", to.listen, "ADDRESS:PORT",
          "address on which to accept agents (default: 127.0.0.1:0, which only local agents can "
          "reach)");
  declare(app, "--agents-within", to.within, "TIME", "how long to wait for all agents to join");
  declare(app, "--invitation", to.invitation, "FILE",
          "write the invitation (the credential that agents need to join) to this file");
  declare(app, "--identity", to.identity, "FILE",
          "coordinator identity file created by lockmark invitation (default: generate a temporary "
          "identity)");
  declare(app, "--remote-program", to.remote_program, "PROGRAM",
          "name or path of the lockmark executable on the machines in --hosts");
  app.add_flag("--send-binary", to.send_binary,
               "copy this executable temporarily to the machines in --hosts, which must already "
               "have its shared libraries");
}

void refuse_impossible_options(const CLI::App& app) {
  std::vector<std::string> given;
  for (const CLI::Option* option : app.get_options()) {
    if (option->count() == 0) continue;
    for (const std::string& name : option->get_lnames()) given.push_back("--" + name);
  }
  const std::string refused = refusal_text(app.get_name(), given);
  if (!refused.empty()) throw usage_error(refused);
}

}  // namespace

void declare_targets(CLI::App& app, command_options& to, how_many count) {
  if (count == how_many::one) {
    declare_single(app, "--on", to.targets, "TARGET",
                   "servers to use: a URL, local:NAME or memory:")
        ->envname("LOCKMARK_TARGET");
  } else {
    // LOCKMARK_TARGET must not redirect a command that starts local servers by default.
    declare_each(app, "--on", to.targets, "TARGET",
                 "servers to use instead of the default local servers: a URL, local:NAME or "
                 "memory: (repeatable)");
  }
  declare(app, "--prefix", to.load.prefix, "PREFIX",
          "text that begins every name on the server (same as --set prefix=PREFIX)");
  declare_password_command(app);
}

void declare_target_argument(CLI::App& app, command_options& to) {
  const CLI::Option* const argument =
      declare_single(app, "target", to.targets, "TARGET", "the same as --on");
  declare_targets(app, to, how_many::one);
  // The argument takes precedence over LOCKMARK_TARGET.
  app.get_option("--on")->transform([argument](const std::string& target) {
    if (argument->count() == 0) return target;
    const char* const variable = std::getenv("LOCKMARK_TARGET");
    if (variable != nullptr && target == variable) return std::string();
    throw CLI::ValidationError("give the target either as the argument or with --on");
  });
}

void declare_locks(CLI::App& app, command_options& to, how_many count) {
  const std::string client_help =
      "test your own adapter file (see lockmark init), or a shipped client such as redisson or "
      "redisson@3.52.0 (see lockmark fetch)";
  if (count == how_many::one) {
    auto* const lock =
        declare_single(app, "--lock", to.locks, "LOCK", "lock to test, such as redis/lua");
    declare_single(app, "--client", to.clients, "FILE", client_help)->excludes(lock);
    return;
  }
  const bool has_arguments = std::ranges::any_of(app.get_options(), &CLI::Option::get_positional);
  app.add_option("--locks,--lock", to.locks,
                 "test the locks that match these comma-separated names or glob patterns, such as "
                 "'redis/*' (repeatable)")
      ->type_name("LOCK")
      ->delimiter(',')
      ->take_all()
      ->allow_extra_args(!has_arguments);
  declare_each(app, "--client", to.clients, "FILE",
               client_help + "; can be repeated and combined with --locks");
}

void declare_load(CLI::App& app, command_options& to) {
  short_options& load = to.load;
  declare_unless_present(app, "--clients", load.clients, "N",
                         "total number of clients, spread evenly over the job's instances");
  declare_unless_present(
      app, "--keys", load.keys, "KEYS",
      "key distribution, such as one, own, unique or 'uniform(20)' (same as --set keys=KEYS)");
  declare(app, "--hold", load.hold, "TIME",
          "time that a client holds the lock (same as --set hold=TIME)");
  declare(app, "--rate", load.rate, "RATE",
          "start attempts at this rate, such as 500/s or 500, even if the lock cannot keep up; "
          "arrivals are evenly spaced unless the job has random ones, and RATE:random or RATE:even "
          "chooses");
  declare_each(app, "--stage", load.stages, "TIME:RATE",
               "ramp the rate or the clients over TIME, such as 30s:500/s or 30s:50clients; a TIME "
               "of 0s is a step (repeatable)");
  declare(app, "--wait", load.wait, "TIME", "acquire timeout (same as --set wait=TIME)");
  declare(app, "--lease", load.lease, "TIME",
          "time after which the lock expires (same as --set lease=TIME)");
  declare(app, "--duration", load.duration, "TIME",
          "measure each run for exactly this long after the warm-up, ignoring the job's stop "
          "conditions; a number without a unit means seconds");
  declare(app, "--trace", load.trace, "FILE",
          "replay the requests in this file: CSV, JSON or the output of Redis MONITOR");
  declare(app, "--columns", load.columns, "MAPPING",
          "which columns of the trace to use, such as 'time=ts,key=order_id,hold=elapsed:ms' "
          "(same as --set trace.columns=MAPPING)");
  declare(app, "--speed", load.speed, "FACTOR",
          "replay the trace this many times faster, such as 10");
  declare(app, "--connections", load.connections, "MODE",
          "how clients share connections: per_client, shared or 'pool(N)' (same as --set "
          "connections=MODE)");
  declare(app, "--seed", load.seed, "N",
          "random seed for arrivals, keys and hold times; repeated runs use the following numbers");
}

void declare_job(CLI::App& app, std::string& job) {
  declare(app, "job", job, "JOB",
          "job file or name of a built-in job, optional with --trace; the built-in jobs are " +
              shipped_job_names());
}

void declare_set(CLI::App& app, command_options& to) {
  declare_each(app, "--set", to.set, "KEY=VALUE",
               "override a job key (repeatable); takes precedence over the other options");
}

void declare_output(CLI::App& app, command_options& to, const std::string& out_help) {
  declare_format(app, to.output.format,
                 to.output.format.empty()
                     ? "output format (default: text on a terminal, otherwise md)"
                     : "output format",
                 {"text", "md", "json", "csv", "junit", "html"});
  declare(app, "--out", to.output.out, "DIR", out_help);
  declare(app, "--junit", to.output.junit, "FILE",
          "also write the verdicts to this file as JUnit XML");
  // with_junit_names() finds the value among the saved options.
  app.add_option("--junit-label")
      ->description(
          "text that tells this command's JUnit suites from those of other commands (default: the "
          "options that determine what is measured)")
      ->type_name("TEXT");
  app.add_flag("--quiet", to.output.quiet, "suppress progress messages");
  declare_verbose(app, to.output.verbose);
}

void declare_verbose(CLI::App& app, bool& verbose) {
  CLI::Option* const full =
      app.add_flag("--verbose", verbose, "also print the set-up, the method and all statistics");
  app.add_flag("--brief", always_brief(), "print the terminal's summary into a pipe or a file too")
      ->excludes(full);
}

void declare_table_view(CLI::App& app, std::string& language, bool& wide) {
  app.add_option("--lang", language, "language of a table's headings and notes, English or Chinese")
      ->check(CLI::IsMember({"en", "zh"}))
      ->capture_default_str();
  app.add_flag("--wide", wide,
               "print all metrics of each scenario, even if they do not fit the terminal");
}

void declare_limits(CLI::App& app, limit_texts& to) {
  declare_each(
      app, "--fail", to.fail, "LIMIT",
      "exit with status 1 if this condition is true, such as 'p99>20ms', 'success_rate<99.9%' or "
      "'tps<500/s'; the operators are >, >=, < and <= (repeatable)");
  declare_each(app, "--require", to.require, "LIMIT",
               "exit with status 1 unless this condition is true, such as 'p99<20ms' or "
               "'tps>=500/s' (repeatable)");
}

void declare_metrics(CLI::App& app, watching& to) {
  // In `gate`, --metrics selects what to compare.
  declare(app, has_option(app, "--metrics") ? "--prometheus" : "--metrics,--prometheus", to.metrics,
          "ADDRESS:PORT",
          "serve Prometheus metrics at http://ADDRESS:PORT/metrics; omit ADDRESS to listen on all "
          "interfaces, or use port 0 to pick a free port");
  declare(app, "--push", to.push, "URL",
          "push metrics once per second to the Pushgateway at this URL "
          "(http://[user:pass@]host:port)");
  declare(app, "--metrics-linger", to.linger, "TIME",
          "how long to wait for a final scrape after the last run; applies only if the endpoint "
          "has been scraped before");
}

void declare_load_command(CLI::App& app, command_options& to, how_many count,
                          const std::string& out_help) {
  declare_targets(app, to, count);
  declare_locks(app, to, count);
  declare_load(app, to);
  declare_set(app, to);
  declare_output(app, to, out_help);
  declare(app, "--resume", to.resume, "DIR",
          "continue the interrupted command whose results are in this folder, with its saved "
          "options");
  if (refusal_text(app.get_name(), {"--resume"}).empty()) {
    app.add_flag("--yes")->description(
        "with --resume, let a folder from elsewhere run its commands and use your secrets");
  }
  declare_metrics(app, to.metrics);
  if (supports_agents()) declare_agents(app, to.agents);
}

command_action checked_action(CLI::App& app, command_options& to, command_action action) {
  for (CLI::Option* option : app.get_options()) {
    const auto is_refused = [&app](const std::string& name) {
      return !refusal_text(app.get_name(), {"--" + name}).empty();
    };
    if (std::ranges::any_of(option->get_lnames(), is_refused)) option->group("");
  }
  return [&app, &to, action = std::move(action)] {
    refuse_impossible_options(app);
    to.saved = options_to_save(app);
    return action();
  };
}

}  // namespace lockmark::cli
