// How much can a lock bear? The highest rate that meets an objective, a contention sweep, a plan.
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "harness/base/files.hpp"
#include "harness/capacity/study.hpp"
#include "program/commands/capacity/capacity_runs.hpp"
#include "program/console/declare.hpp"
#include "program/console/output_file.hpp"
#include "program/console/progress.hpp"
#include "program/console/terminal.hpp"
#include "program/runner/agents.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/jobs.hpp"
#include "program/runner/trial.hpp"

namespace lockmark::cli {
namespace {

struct capacity_options {
  std::string job;
  std::string target;
  std::vector<std::string> slos;
  std::string want;
  std::string probe = config::print_duration(capacity::usual_probe);
  std::string probe_at_most = "5m";
  std::string cell = "5s";
  bool sweep = false;
  bool no_sweep = false;
  std::vector<std::uint64_t> clients;  // empty: the usual ones
  std::vector<std::string> keys;
  std::vector<std::string> holds;
  std::uint64_t repeats = 1;
  std::vector<std::string> set;
  std::string format = "md";
  std::string out = "runs/capacity";
  bool quiet = false;
  agent_options agents;
};

// The value of an option. Throws a sentence that names the option.
template <class T>
T value_of(const char* option, const config::parsed<T>& value) {
  if (!value) throw usage_error("{}: {}", option, value.error().sentence);
  return *value;
}

duration time_of(const char* option, const std::string& text) {
  const duration d = value_of(option, config::parse_duration(text));
  if (d >= std::chrono::seconds{4}) return d;
  throw usage_error("{}: must be at least 4s, not {}", option, text);
}

capacity::settings settings_of(const capacity_options& g) {
  capacity::settings s;
  for (const std::string& slo : g.slos) {
    s.objectives.push_back(value_of("--slo", capacity::parse_objective(slo)));
  }
  s.probe = time_of("--probe", g.probe);
  s.probe_at_most = time_of("--probe-at-most", g.probe_at_most);
  if (s.probe_at_most < s.probe) {
    throw usage_error("--probe-at-most: {} is shorter than --probe ({})", g.probe_at_most, g.probe);
  }
  s.cell = time_of("--cell", g.cell);
  if (!g.want.empty()) s.wanted_per_s = value_of("--want", config::parse_rate(g.want)).per_second();
  s.sweeps = !g.no_sweep && (g.sweep || !g.clients.empty() || !g.keys.empty() || !g.holds.empty());
  s.clients = g.clients.empty() ? std::vector<std::uint64_t>{1, 4, 16, 64} : g.clients;
  for (const std::string& k : g.keys) {
    s.keys.push_back(value_of("--keys", config::parse_key_choice(k)));
  }
  for (const std::string& h : g.holds) {
    s.holds.push_back(value_of("--holds", config::parse_distribution(h)));
  }
  s.repeats = g.repeats;
  return s;
}

capacity::subject subject_of(const catalogue& known, const resolved_target& where,
                             const named_job& job) {
  if (job.job.read_share > 0) {
    throw usage_error(
        "read_share: lockmark capacity supports only exclusive locks; remove read_share from the "
        "job");
  }
  const lock_kind& lock = known.lock(job.job.lock);
  capacity::subject what;
  what.lock = lock.name;
  what.topology = where.topology;
  what.target = where.redacted;
  what.scenario = job.name;
  what.fair = lock.has.has(feature::fair);
  what.optimistic = lock.has.has(feature::optimistic);
  what.renewable = lock.has.has(feature::renewable);
  what.leased = lock.has.has(feature::lease);
  what.shares_session = lock.has.has(feature::session_timeout);
  what.in_memory = where.form == "memory";
  return what;
}

void add_notes(capacity::findings& f) {
  if (f.what.in_memory) {
    f.notes.push_back(
        "A memory target has no server, so these results measure the load generator, not a lock "
        "service.");
  }
  if (f.what.optimistic) {
    f.notes.push_back(
        "An optimistic lock does not make clients wait, so the hand-off time, throughput limit and "
        "queue model do not apply. A conflict counts as a failed try.");
  }
}

bool save_study(const capacity::findings& f, const std::filesystem::path& out) {
  create_private_folders(out);
  const bool page = save(out / "capacity.md", capacity::to_markdown(f));
  return save(out / "capacity.json", capacity::to_json(f).dump(2) + "\n") && page;
}

int finish(const capacity_options& g, const capacity::findings& f, int status) {
  const bool saved = save_study(f, g.out);
  print_result(g.format == "json" ? capacity::to_json(f).dump(2) + "\n" : capacity::to_markdown(f));
  if (!g.quiet) fmt::print(stderr, "report and run folders: {}\n", g.out);
  if (status != 0) return status;
  if (!saved) return 2;
  return f.limited_by_harness ? 3 : 0;
}

int study(const context& c, const capacity_options& g) {
  interrupts();
  const capacity::settings s = settings_of(g);
  named_job job = find_job(g.job, g.set);
  capacity::check_study(job.job, job.name, s);
  if (g.target.empty()) {
    throw usage_error(
        "--on: a target is required, such as redis://host:port, local:redis, local:zookeeper, "
        "local:mysql or 'memory:'");
  }
  const auto from = gather_agents(g.agents, g.quiet);
  std::optional<resolved_target> where;
  {
    progress_display display("lockmark capacity", g.quiet);
    if (g.target.starts_with("local:")) display.announce("starting servers");
    where = resolve_target(g.target);
  }
  if (job.job.lock.empty()) job.job.lock = c.known.usual_lock(where->form, job.job);
  capacity_runs runs(c, *where, job.name, g.out, s.objectives, g.quiet, from.get());
  capacity::study all(
      subject_of(c.known, *where, job), job.job, s,
      [&runs](const config::job& j, const std::string& title) { return runs.make(j, title); },
      [&g](const capacity::findings& f) { save_study(f, g.out); });
  all.found().arguments = c.arguments;
  add_notes(all.found());
  if (all.found().what.in_memory && !g.quiet) {
    fmt::print(stderr, "lockmark: {}\n", all.found().notes.front());
  }
  try {
    all.find_rate();
    all.plan();
    all.sweep();
  } catch (const study_ended& end) {
    fmt::print(stderr, "lockmark: {}\n", end.what());
    all.found().notes.push_back(fmt::format("Ended early: {}.", end.what()));
    return finish(g, all.found(), end.status);
  }
  return finish(g, all.found(), 0);
}

void declare_sweep(CLI::App& app, capacity_options& g) {
  app.add_flag("--sweep", g.sweep,
               "also run a contention sweep, which varies the clients, keys and hold time and "
               "takes several minutes (implied by --clients, --keys and --holds)");
  app.add_flag("--no-sweep", g.no_sweep, "skip the contention sweep even if other options imply it")
      ->excludes("--sweep");
  app.add_option("--clients", g.clients,
                 "comma-separated client counts for the contention sweep (default: 1,4,16,64)")
      ->type_name("NUMBER")
      ->delimiter(',')
      ->transform([](const std::string& text) {
        const auto count = config::parse_count(text);
        return count ? config::print_count(*count) : text;
      })
      ->check(CLI::Range(1, 100'000));
  declare_each(app, "--keys", g.keys, "KEYS",
               "key distribution to use in the contention sweep instead of the job's, such as one, "
               "own or 'uniform(16)' (repeatable)");
  declare_each(
      app, "--holds", g.holds, "HOLD",
      "hold time to use in the contention sweep instead of the job's, such as 1ms (repeatable)");
  app.add_option("--repeat", g.repeats,
                 "number of runs for each combination in the contention sweep")
      ->type_name("NUMBER")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  declare(app, "--cell", g.cell, "TIME",
          "length of each sweep run and of the calibration runs that precede the rate search");
}

}  // namespace

command_action capacity_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<capacity_options>();
  app.add_option("job", g->job,
                 "job file or built-in job, such as hot_lock; it must use an open or poisson loop")
      ->type_name("JOB")
      ->required();
  declare(app, "--on", g->target, "TARGET", "servers to test: a URL, local:NAME or memory:");
  declare_each(app, "--slo", g->slos, "OBJECTIVE",
               "latency objective that the lock must meet, such as 'p99<20ms' (repeatable)");
  declare(app, "--want", g->want, "RATE",
          "rate to plan for, such as 2000/s (default: 80 % of the highest sustainable rate)");
  declare(app, "--probe", g->probe, "TIME",
          "length of each trial run in the rate search; runs that confirm the result last 2 to 32 "
          "times as long");
  declare(app, "--probe-at-most", g->probe_at_most, "TIME",
          "maximum length of a trial run that is extended to collect enough samples");
  declare_sweep(app, *g);
  declare_set(app, g->set, "override a job key (repeatable)");
  declare_format(app, g->format, "output format", {"md", "json"});
  declare(app, "--out", g->out, "DIR", "folder for capacity.md, capacity.json and the run folders");
  app.add_flag("--quiet", g->quiet, "suppress progress messages");
  declare_agents(app, g->agents);
  app.footer(
      "Exit status:\n"
      "  0  the search completed\n"
      "  1  the lock had a safety violation or was STUCK\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  the search was inconclusive or interrupted\n\n"
      "Example:\n"
      "  lockmark capacity hot_lock --on local:redis --slo 'p99<50ms' --want 1000/s");
  return [c, g] { return study(c, *g); };
}

}  // namespace lockmark::cli
