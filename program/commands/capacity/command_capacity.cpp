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
#include "program/runner/client_option.hpp"
#include "program/runner/commands.hpp"
#include "program/runner/jobs.hpp"
#include "program/runner/short_options.hpp"
#include "program/runner/traces.hpp"
#include "program/runner/trial.hpp"

namespace lockmark::cli {
namespace {

struct capacity_options {
  std::string job;
  std::string target;
  std::vector<std::string> slos;
  std::string want;
  std::string probe = config::print_duration(capacity::usual_probe);
  std::string probe_at_most;
  std::string budget;
  short_options given;
  std::string cell = "5s";
  bool sweep = false;
  bool no_sweep = false;
  std::vector<std::uint64_t> clients;  // empty: the usual ones
  std::vector<std::string> keys;
  std::vector<std::string> holds;
  std::uint64_t repeats = 1;
  std::vector<std::string> set;
  std::string format;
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

// Without --budget, longer steps imply a longer search.
void set_budget(capacity::settings& s, const capacity_options& g) {
  constexpr int usual_steps = 15;
  constexpr int fewest_steps = 5;
  if (g.budget.empty()) {
    s.budget = std::max(capacity::usual_budget, usual_steps * s.probe);
    if (!g.probe_at_most.empty()) s.longest_budget = fewest_steps * s.probe_at_most;
    return;
  }
  s.budget = value_of("--budget", config::parse_duration(g.budget));
  if (s.budget < fewest_steps * s.probe) {
    throw usage_error("--budget: must be at least {} for steps of {}, not {}",
                      config::print_duration(fewest_steps * s.probe), g.probe, g.budget);
  }
}

// The search repeats the busiest minute of the trace, unless the job selects a period.
capacity::replayed_trace choose_period(config::job& job) {
  const trace::recording& recorded = recording_of(job.trace_file);
  if (job.trace_from == duration{} && job.trace_to == duration{}) {
    const trace::row_range busiest =
        trace::busiest_period(recorded.spool_path(), std::chrono::minutes{1});
    job.trace_from = busiest.start;
    job.trace_to = busiest.start + busiest.length;
  }
  job.warmup = {};
  config::job attached = job;
  attach_trace(attached, false);
  const trace::row_range range =
      trace::spool_reader(recorded.spool_path()).range(job.trace_from, job.trace_to);
  const auto seconds = [](duration d) { return std::chrono::duration<double>(d).count(); };
  return {.file = job.trace_file,
          .summary = recorded.summary(),
          .from_s = seconds(range.start),
          .to_s = seconds(range.start + range.length),
          .rate_per_s = attached.rate->per_second()};
}

capacity::settings settings_of(const capacity_options& g) {
  capacity::settings s;
  for (const std::string& slo : g.slos) {
    s.objectives.push_back(value_of("--slo", capacity::parse_objective(slo)));
  }
  s.probe = time_of("--probe", g.probe);
  s.probe_at_most = g.probe_at_most.empty() ? config::longest_duration
                                            : time_of("--probe-at-most", g.probe_at_most);
  if (s.probe_at_most < s.probe) {
    throw usage_error("--probe-at-most: {} is shorter than --probe ({})", g.probe_at_most, g.probe);
  }
  set_budget(s, g);
  s.sizes_clients = std::ranges::none_of(g.set, [](const std::string& set) {
    return set.starts_with("load.clients=") || set.starts_with("load.instances=");
  });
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
  const report::output result = capacity::output_of(f, {});
  const bool page = save(out / "capacity.md", report::render(result, "md")) &&
                    save(out / "capacity.html", report::render(result, "html"));
  return save(out / "capacity.json", report::render(result, "json")) && page;
}

int finish(const capacity_options& g, const capacity::findings& f, int status) {
  const bool saved = save_study(f, g.out);
  const std::string format = page_format(g.format);
  print_result((format == "text" && !g.quiet ? "\n" : "") +
               report::render(capacity::output_of(f, {}), format, {width_of(stdout)}));
  if (!g.quiet) fmt::print(stderr, "report and run folders: {} (open capacity.html)\n", g.out);
  if (status != 0) return status;
  if (!saved) return 2;
  return f.limited_by_harness ? 3 : 0;
}

int study(const context& c, const capacity_options& g) {
  interrupts();
  const capacity::settings s = settings_of(g);
  if (g.job.empty() && g.given.trace.empty()) {
    throw usage_error(
        "a job or --trace is required; use hot_lock for one key or many_keys for many");
  }
  named_job job = find_job(g.job.empty() ? replay_job : g.job, g.given, g.set);
  capacity::check_study(job.job, job.name, s);
  if (g.target.empty()) {
    throw usage_error(
        "--on: a target is required, such as redis://host:port, local:redis, local:zookeeper, "
        "local:mysql or 'memory:'");
  }
  std::optional<capacity::replayed_trace> trace;
  if (!job.job.trace_file.empty()) trace = choose_period(job.job);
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
      [&runs](const config::job& j, const std::string& title, run::pacer* pacer) {
        return runs.make(j, title, pacer);
      },
      [&](const capacity::findings& f) {
        if (!f.probes.empty()) runs.show_step(f.probes.back());
        save_study(f, g.out);
      });
  all.found().trace = trace;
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
          "length of each sweep run; the calibration runs before the search take half as long");
}

}  // namespace

command_action capacity_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<capacity_options>();
  app.add_option("job", g->job,
                 "job file or built-in job, such as hot_lock or many_keys; optional with --trace")
      ->type_name("JOB");
  declare(app, "--on", g->target, "TARGET", "servers to test: a URL, local:NAME or memory:");
  declare_each(app, "--slo", g->slos, "OBJECTIVE",
               "latency objective that the lock must meet, such as 'p99<20ms' (repeatable)");
  declare(app, "--lock", g->given.lock, "LOCK",
          "lock to test, such as redis/lua (same as --set lock=LOCK)");
  declare_client(app, g->given.client);
  declare_trace(app, g->given);
  declare(app, "--budget", g->budget, "TIME",
          "time to spend on the search; a longer search gives a narrower interval (default: 2m)");
  declare(app, "--want", g->want, "RATE",
          "rate to plan for, such as 2000/s (default: 80 % of the highest sustainable rate)");
  declare(app, "--probe", g->probe, "TIME",
          "length of each step near the limit; steps of the initial ramp take half as long");
  declare(app, "--probe-at-most", g->probe_at_most, "TIME",
          "maximum length of a step that is extended to collect enough samples");
  declare_sweep(app, *g);
  declare_set(app, g->set, "override a job key (repeatable)");
  declare_page_format(app, g->format);
  declare(app, "--out", g->out, "DIR",
          "folder for capacity.html, capacity.md, capacity.json and the run folders");
  app.add_flag("--quiet", g->quiet, "suppress progress messages");
  declare_agents(app, g->agents);
  app.footer(
      "Exit status:\n"
      "  0  the search completed\n"
      "  1  the lock had a safety violation or was STUCK\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  the search was inconclusive or interrupted\n\n"
      "Example:\n"
      "  lockmark capacity many_keys --on local:redis --slo 'p99<20ms' --want 5000/s");
  return [c, g] { return study(c, *g); };
}

}  // namespace lockmark::cli
