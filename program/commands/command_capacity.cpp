// The options of `lockmark capacity`.
#include <memory>

#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "studies/capacity/capacity_command.hpp"

namespace lockmark::cli {
namespace {

void declare_sweep(CLI::App& app, capacity_options& g) {
  app.add_flag("--sweep", g.sweep,
               "also run a contention sweep, which varies the clients, keys and hold time and "
               "takes several minutes (implied by --holds, and by several values of --clients or "
               "--keys)");
  app.add_flag("--no-sweep", g.no_sweep, "skip the contention sweep even if other options imply it")
      ->excludes("--sweep");
  app.add_option("--clients", g.client_counts,
                 "total number of clients; a comma-separated list applies only to the contention "
                 "sweep (default: as many as the search needs, and 1,4,16,64 in the sweep)")
      ->type_name("NUMBER")
      ->delimiter(',')
      ->transform([](const std::string& text) {
        const auto count = config::parse_count(text);
        return count ? config::print_count(*count) : text;
      })
      ->check(CLI::Range(1, 100'000));
  declare_each(app, "--keys", g.keys, "KEYS",
               "key distribution, such as one, own or 'uniform(16)'; if it is repeated, it applies "
               "only to the contention sweep");
  declare_each(
      app, "--holds", g.holds, "HOLD",
      "hold time to use in the contention sweep instead of the job's, such as 1ms (repeatable)");
  app.add_option("--repeat,--repeats", g.repeats,
                 "number of runs for each combination in the contention sweep")
      ->type_name("NUMBER")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  declare(app, "--cell", g.cell, "TIME",
          "length of each sweep run, at least 4s; the calibration runs before the search take at "
          "most half as long");
}

void declare_capacity_options(CLI::App& app, capacity_options& g) {
  app.add_option("job", g.job,
                 "job file or built-in job, such as hot_lock or many_keys; optional with --trace")
      ->type_name("JOB");
  declare_each(app, "--slo", g.slos, "OBJECTIVE",
               "latency objective that the lock must meet, such as 'p99<20ms' (repeatable)");
  declare_each(app, "--want", g.want, "RATE",
               "answer whether the lock sustains this rate, such as 2000/s, and plan for it; "
               "repeatable, or a list such as 2000/s,5000/s (default: the rate of the trace, or "
               "else no answer and a plan for the confirmed rate)");
  app.add_option("--require", g.required,
                 "exit with status 1 if an answer is NO, and with 3 if it is UNKNOWN; the value is "
                 "yes, or a condition that adds to --slo or --want, such as 'p99<20ms' or "
                 "'tps>=500/s' (repeatable)")
      ->type_name("yes|LIMIT")
      ->take_all()
      ->allow_extra_args(false);
  declare_each(
      app, "--fail", g.failures, "LIMIT",
      "the same as --require with the opposite condition, such as 'p99>20ms' (repeatable)");
  declare(app, "--pause", g.pause, "TIME",
          "longest pause or failover that a lock holder has to survive, such as a garbage "
          "collection; the planned lease or session timeout covers it");
  declare(app, "--budget", g.budget, "TIME",
          "time to spend on each lock, including the calibration but not the sweep, and at least "
          "five times --probe; a longer search gives a narrower interval (default: 2m for the "
          "search itself, divided among several locks but at least 40s each, plus the time that "
          "the other runs need)");
  declare(
      app, "--probe", g.probe, "TIME",
      "usual length of a step near the limit, at least 4s; steps of the initial ramp are shorter");
  declare(app, "--probe-at-most", g.probe_at_most, "TIME",
          "maximum length of a step that is extended to collect enough samples");
  declare_sweep(app, g);
  g.output.out = "runs/capacity";
  declare_load_command(app, g, how_many::several,
                       "folder for capacity.html, capacity.md, capacity.json and the run folders");
  app.get_option("--on")
      ->description("servers to use: a URL, local:NAME or memory: (repeatable)")
      ->envname("LOCKMARK_TARGET");
}

}  // namespace

command_action capacity_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<capacity_options>();
  declare_capacity_options(app, *g);
  app.footer(
      "Exit status:\n"
      "  0  the search completed, whatever the answer\n"
      "  1  the lock had a safety violation or was STUCK, or --require failed\n"
      "  2  usage error, unreachable server, or no rate meets the objective\n"
      "  3  the search was inconclusive, interrupted or lost part of its load\n\n"
      "Examples:\n"
      "  lockmark capacity hot_lock --on local:redis --slo 'p99<100ms'\n"
      "  lockmark capacity many_keys --on local:redis --slo 'p99<20ms' --want 5000/s");
  return checked_action(app, *g, [c, g] { return run_capacity(c, *g); });
}

}  // namespace lockmark::cli
