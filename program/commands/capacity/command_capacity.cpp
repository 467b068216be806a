// How much can a lock bear? The highest rate that meets an objective, a contention sweep, a plan.
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "harness/capacity/study.hpp"
#include "harness/report/provenance.hpp"
#include "harness/report/row.hpp"
#include "program/commands/capacity/capacity_runs.hpp"
#include "program/commands/report/saved_result.hpp"
#include "program/options/declare.hpp"
#include "program/options/groups.hpp"
#include "program/runner/job_template.hpp"
#include "program/runner/traces.hpp"

namespace lockmark::cli {
namespace {

struct capacity_options : command_options {
  std::string job;
  std::vector<std::string> slos;
  std::string want;
  std::string probe = config::print_duration(capacity::usual_probe);
  std::string probe_at_most;
  std::string budget;
  std::string cell = "5s";
  bool sweep = false;
  bool no_sweep = false;
  std::vector<std::uint64_t> client_counts;  // empty: the usual ones
  std::vector<std::string> keys;
  std::vector<std::string> holds;
  std::uint64_t repeats = 1;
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
  const trace::recording& recorded = recording_of(job);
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
  s.sizes_clients =
      g.load.clients.empty() && std::ranges::none_of(g.set, [](const std::string& set) {
        return set.starts_with("load.clients=") || set.starts_with("load.instances=");
      });
  s.cell = time_of("--cell", g.cell);
  if (!g.want.empty()) s.wanted_per_s = value_of("--want", config::parse_rate(g.want)).per_second();
  s.sweeps =
      !g.no_sweep && (g.sweep || !g.client_counts.empty() || !g.keys.empty() || !g.holds.empty());
  s.clients = g.client_counts.empty() ? std::vector<std::uint64_t>{1, 4, 16, 64} : g.client_counts;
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

// The steps of a search are judged one by one, but the other runs enter the result as they are.
void note_invalid_runs(const std::vector<report::recorded_run>& made, capacity::findings& f) {
  for (const report::recorded_run& run : made) {
    const report::row r = report::row_of(run);
    if (r.valid || !r.complete || r.reasons.empty()) continue;
    f.notes.push_back(fmt::format("Run {} is INVALID ({}), so results that cite it are uncertain.",
                                  run.name, text_of(r.reasons.front())));
  }
}

report::output save_study(runner& runs, const capacity::findings& f, const capacity_runs& made) {
  report::output result = capacity::output_of(f, made.made());
  for (const char* format : {"md", "html", "json"}) {
    runs.save(fmt::format("capacity.{}", format), report::render(result, format));
  }
  return result;
}

// Runs the search and the sweep, and returns the exit status if they end early.
int conduct_study(capacity::study& all) {
  try {
    all.find_rate();
    all.plan();
    all.sweep();
  } catch (const study_ended& end) {
    fmt::print(stderr, "lockmark: {}\n", end.what());
    all.found().notes.push_back(fmt::format("Ended early: {}.", end.what()));
    return end.status;
  }
  return 0;
}

named_job job_to_study(const capacity_options& g, const capacity::settings& s) {
  const job_template source = job_or_replay(g.job, g);
  named_job job{source.name(), source.resolve(g)};
  capacity::check_study(job.job, job.name, s);
  if (job.job.read_share > 0) {
    throw usage_error(
        "read_share: lockmark capacity supports only exclusive locks; remove read_share from the "
        "job");
  }
  return job;
}

int find_capacity(const context& c, const capacity_options& g, runner& runs) {
  const capacity::settings s = settings_of(g);
  named_job job = job_to_study(g, s);
  const std::string target = g.required_target();
  runs.check(job.job, target);
  runs.folder().record_job(job.name, job.job);
  runs.folder().record_target("--on", target);
  // Status 2 means that the study could not be completed.
  if (const auto status = runs.folder().earlier_status(); status && *status != 2) {
    const std::filesystem::path file = runs.folder().path() / "capacity.json";
    return runs.finish(open_result(c, {"capacity", file}, {}), *status);
  }
  if (!g.resume.empty()) {
    runs.say("lockmark: a search is one continuous run, so it starts again from the beginning");
  }
  std::optional<capacity::replayed_trace> trace;
  if (!job.job.trace_file.empty()) trace = choose_period(job.job);
  resolved_target& where = runs.servers(target, inject::needs_of(job.job));
  if (job.job.lock.empty()) job.job.lock = c.known.usual_lock(where.form, job.job);
  capacity_runs made(runs, where, job.name, s.objectives);
  capacity::study all(
      subject_of(c.known, where, job), job.job, s,
      [&made](const config::job& j, const std::string& title, run::pacer* pacer) {
        return made.make(j, title, pacer);
      },
      [&](const capacity::findings& f) {
        if (!f.probes.empty()) made.show_step(f.probes.back());
        if (!made.is_searching()) {
          save_study(runs, f, made);
          return;
        }
        // Rendering the pages would delay the collector, so a search saves only the data.
        runs.save("capacity.json", report::render(capacity::output_of(f, made.made()), "json"));
      });
  capacity::findings& found = all.found();
  found.trace = trace;
  found.arguments = c.arguments;
  add_notes(found);
  if (found.what.in_memory) runs.say("lockmark: " + found.notes.front());
  int status = conduct_study(all);
  if (!made.made().empty() && report::provenance_of_run(made.made().back().content).relayed) {
    found.notes.push_back(text_of(message("origin_relayed", {})));
  }
  note_invalid_runs(made.made(), found);
  const report::output result = save_study(runs, found, made);
  if (status == 0) status = runs.error_status() == 2 ? 2 : found.limited_by_harness ? 3 : 0;
  runs.say("");
  return runs.finish(result, status);
}

// One value of --clients or --keys means the same as in other commands.
void apply_single_values(capacity_options& g) {
  if (g.client_counts.size() == 1) g.load.clients = std::to_string(g.client_counts.front());
  if (g.keys.size() == 1) g.load.keys = g.keys.front();
}

void declare_sweep(CLI::App& app, capacity_options& g) {
  app.add_flag("--sweep", g.sweep,
               "also run a contention sweep, which varies the clients, keys and hold time and "
               "takes several minutes (implied by --clients, --keys and --holds)");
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
          "length of each sweep run; the calibration runs before the search take half as long");
}

}  // namespace

command_action capacity_command(CLI::App& app, const context& c) {
  const auto g = std::make_shared<capacity_options>();
  app.add_option("job", g->job,
                 "job file or built-in job, such as hot_lock or many_keys; optional with --trace")
      ->type_name("JOB");
  declare_each(app, "--slo", g->slos, "OBJECTIVE",
               "latency objective that the lock must meet, such as 'p99<20ms' (repeatable)");
  declare(app, "--budget", g->budget, "TIME",
          "time to spend on the search; a longer search gives a narrower interval (default: 2m)");
  declare(app, "--want", g->want, "RATE",
          "rate to plan for, such as 2000/s (default: 80 % of the highest sustainable rate)");
  declare(app, "--probe", g->probe, "TIME",
          "length of each step near the limit; steps of the initial ramp take half as long");
  declare(app, "--probe-at-most", g->probe_at_most, "TIME",
          "maximum length of a step that is extended to collect enough samples");
  declare_sweep(app, *g);
  g->output.out = "runs/capacity";
  declare_load_command(app, *g, how_many::one,
                       "folder for capacity.html, capacity.md, capacity.json and the run folders");
  app.footer(
      "Exit status:\n"
      "  0  the search completed\n"
      "  1  the lock had a safety violation or was STUCK\n"
      "  2  usage error, or the server was unreachable\n"
      "  3  the search was inconclusive, interrupted or lost part of its load\n\n"
      "Example:\n"
      "  lockmark capacity many_keys --on local:redis --slo 'p99<20ms' --want 5000/s");
  return checked_action(app, *g, [c, g] {
    apply_single_values(*g);
    runner runs(c, *g, "capacity", g->output.out);
    return runs.conduct("capacity", "search", [&] { return find_capacity(c, *g, runs); });
  });
}

}  // namespace lockmark::cli
