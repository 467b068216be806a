#include "studies/table/table_lines.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "deploy/local/topology.hpp"
#include "drivers/backends.hpp"
#include "drivers/connection_string.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/target/target.hpp"
#include "runner/execution/resource.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "runner/servers/resolved_target.hpp"
#include "studies/table/table_record.hpp"
#include "studies/table/targets_file.hpp"
#include "studies/table/warm_up.hpp"

namespace lockmark::cli {
namespace {

// The scenario of the full table that shows what a lock can do at most, and the shares of that at
// which its waits are shown, too.
constexpr std::string_view own_keys = "uncontended";
constexpr std::array loads{0.3, 0.6, 0.8};

// The scenario of the full table that shows how long a dead holder keeps the others waiting.
constexpr std::string_view a_death = "faults/holder_killed";

// The rows of `--preset topologies`: each of these locks on each of these topologies that it
// supports.
constexpr auto preset_locks = std::to_array<std::string_view>(
    {"mysql/optimistic_version", "mysql/for_update", "zookeeper/sequential", "redis/setnx",
     "redis/lua", "redis/redisson", "redis/redlock"});
constexpr auto preset_topologies = std::to_array<std::string_view>(
    {"mysql", "mysql-replicated", "zookeeper", "zookeeper-3", "redis", "redis-sentinel",
     "redis-cluster", "redis-independent"});

// A quick table starts these servers only for the locks that need several.
constexpr std::string_view redlock_topology = "redis-independent";

// The entries of backend::stock_locks, if the table chooses the strategies for this job itself.
std::vector<std::string_view> strategies_for(const table_options& g, const config::job& job,
                                             std::string_view lock) {
  if (!job.writes() || !g.locks.empty() || !g.clients.empty() || !g.preset.empty()) return {};
  return lockmark::split(backends::of<&backend::stock_locks>(lock), ' ');
}

// The user's choice of resource.write leaves out the locks that cannot have it.
bool can_write(const config::job& job, const lock_kind& lock) {
  if (job.has_steps() && lock.has.has(feature::optimistic)) return false;
  if (job.write == config::write_mode::fenced) return lock.has.has(feature::fencing_token);
  return job.write == config::write_mode::locked || lock.rows == row_place::second_target;
}

bool wanted(const table_options& g, const lock_kind& lock, const config::job& job) {
  if (lock.rows == row_place::only_rows && !job.writes()) return false;
  // The job's own lock joins the usual ones, unless it has options that they may lack.
  if (!job.lock.empty() && g.locks.empty() && g.clients.empty()) {
    const bool is_own = lock.name == job.lock ||
                        (lock.name.ends_with("/" + job.lock) && backend_of(lock.name) != "exec");
    if (is_own || !job.options.empty()) return is_own;
  }
  if (job.writes() && g.locks.empty() && !can_write(job, lock)) return false;
  if (const auto usual = strategies_for(g, job, lock.name); !usual.empty() && !g.full) {
    return job.write == config::write_mode::fenced || std::ranges::count(usual, lock.name) > 0;
  }
  if (!g.locks.empty()) return matches_any(g.locks, lock.name);
  if (!g.clients.empty()) return false;
  if (!g.preset.empty()) return std::ranges::count(preset_locks, lock.name) > 0;
  if (!g.full) return matches_any(backends::of<&backend::table_locks>(lock.name), lock.name);
  return lock.name != "exec/lock" && backend_of(lock.name) != "memory" &&
         backend_of(lock.name) != "faulty";
}

// A quick table needs one server of each kind. TLS is no topology of its own: only on request.
bool wanted(const table_options& g, const std::string& topology) {
  if (std::ranges::count(g.topologies, topology) > 0) return true;  // "eu [old]" is not a pattern
  if (!g.topologies.empty()) return matches_any(g.topologies, topology);
  if (!g.targets_file.empty() || !g.targets.empty()) return true;
  if (!g.preset.empty()) return std::ranges::count(preset_topologies, topology) > 0;
  if (g.full) return !topology.ends_with("-tls");
  return topology.find('-') == std::string::npos || topology == redlock_topology;
}

// One line for each lock and client that runs on this form of target, without a scenario.
std::vector<table_line> locks_on(const catalogue& known, const table_options& g,
                                 const config::job& job, std::string_view form) {
  std::vector<table_line> all;
  for (const lock_kind& lock : known.locks()) {
    const auto selects = [&lock](const chosen_client& c) { return c.name == lock.name.substr(5); };
    const bool is_client = backend_of(lock.name) == "exec" &&
                           (std::ranges::any_of(g.chosen_clients, selects) ||
                            (lock.name == "exec/lock" && !g.chosen_clients.empty()));
    if (wanted(g, lock, job) && !is_client)
      all.push_back({.lock = &lock, .scenario = "", .option = ""});
    for (std::string_view variant : strategies_for(g, job, lock.name)) {
      if (job.write != config::write_mode::locked ||
          !take_prefix(variant, fmt::format("{}:", lock.name)))
        continue;
      all.push_back({.lock = &lock, .scenario = "", .option = "", .write = std::string(variant)});
    }
  }
  for (const chosen_client& client : g.chosen_clients) {
    all.push_back(
        {.lock = &known.lock(client.lock), .scenario = "", .option = "", .client = &client});
  }
  std::erase_if(all, [form](const table_line& l) { return !runs_on(*l.lock, form); });
  return all;
}

// One whose death the others have to wait for.
bool has_a_holder(const lock_kind& lock) {
  return !lock.has.has(feature::shared) && !lock.has.has(feature::optimistic);
}

// In one process, one loop would decide who of all clients hears first of a release. Real clients
// are processes of their own anyway, and those of a memory lock cannot be. Whoever lays out the
// instances keeps what they say.
bool has_participants(const table_options& g, const table_line& l, std::string_view form) {
  const auto lays_out = [](const std::string& s) {
    return s.starts_with("load.instances=") || s.starts_with("load.threads=");
  };
  const bool is_laid_out = std::ranges::any_of(g.set, lays_out) ||
                           (l.point != nullptr && std::ranges::any_of(l.point->settings, lays_out));
  return l.scenario == "contended" && form != "memory" && backend_of(l.lock->name) != "exec" &&
         !is_laid_out;
}

// How long a run takes, for scenarios that nobody has named. A p99 needs 368 samples: a run ends
// with 380, once it has taken so long that its rate does not depend on a moment. Contended, 380
// take two seconds; a client alone has them in 300 ms, but for the slowest locks, and meets nobody
// whose waits settle. So short, the 3,800 runs of a full table take about three hours; how sure
// a row is, its interval says. After a death every session and lease here has ended within 5 s.
std::vector<std::string> lengths_of(const table_line& l) {
  if (l.scenario == a_death) return {"stop.duration=6s", "wait=7s"};
  const bool alone = l.scenario == "one_client";
  const bool is_long = l.load > 0 || l.point != nullptr;
  const bool is_process = backend_of(l.lock->name) == "exec";  // whose runtime has to warm up
  return {"stop.samples=380",
          alone                    ? "stop.duration=300ms"
          : l.scenario == own_keys ? "stop.duration=500ms"
                                   : "stop.duration=1s",
          is_long ? "stop.at_most=10s" : "stop.at_most=5s",
          is_process ? "warmup=1s"
          : alone    ? "warmup=100ms"
                     : "warmup=300ms",
          "floor=100ms"};
}

// The runs of a row differ mostly because the machine's speed changes between them, which a longer
// run does not average out. Only the p99 of a hot key needs all of its samples. A warm-up can take
// up to three times as long as it says here.
std::vector<std::string> lengths_in_overview(const table_line& l) {
  const bool alone = l.scenario == "one_client";
  return {"stop.samples=380", alone ? "stop.duration=300ms" : "stop.duration=500ms",
          "stop.at_most=5s", alone ? "warmup=50ms" : "warmup=100ms", "floor=30ms"};
}

}  // namespace

report::layout table_options::layout() const {
  if (!preset.empty()) return report::layout::topologies;
  if (!sweep_text.empty()) return report::layout::sweep;
  // Other clients, keys or rates would contradict the headings of the overview.
  const bool reshapes_jobs =
      !load.clients.empty() || !load.keys.empty() || !load.rate.empty() || !load.stages.empty() ||
      std::ranges::any_of(set, [](const std::string& s) {
        return s.starts_with("keys=") || s.starts_with("load.clients=") ||
               s.starts_with("load.instances=") || s.starts_with("load.burst=") ||
               s.starts_with("keys_per_attempt=") || s.starts_with("operations.");
      });
  return full || !scenarios.empty() || reshapes_jobs ? report::layout::by_scenario
                                                     : report::layout::overview;
}

std::uint64_t table_options::runs_a_row() const {
  if (repeats > 0) return repeats;
  if (!preset.empty()) return 1;
  if (!database.empty()) return 3;
  return scenarios.empty() || full || !sweep_text.empty() ? 3 : 5;
}

const job_template& table_options::job(const std::string& scenario) const {
  return jobs_.try_emplace(scenario, scenario).first->second;
}

std::string table_line::lock_name() const {
  if (client != nullptr) return client->name;
  if (!write.empty()) return fmt::format("{} {}", lock->name, write);
  return fmt::format("{}{}{}", lock->name, option.empty() ? "" : " ", option);
}

std::string table_line::title() const {
  const std::string name = scenario.substr(scenario.rfind('/') + 1);
  return load == 0 ? name : fmt::format("{}_{:.0f}", name, 100 * load);
}

// A local server has its own name, others that of their URL, without its login and its query.
named_target named_by_itself(const std::string& text) {
  const auto target = connection_string::translate(text);
  if (!target) throw usage_error("--on: the target {}", target.error().sentence);
  constexpr std::string_view local = "local:";
  if (target->url.starts_with(local)) return {target->url.substr(local.size()), target->url};
  std::string shown = target->target.redacted();
  shown.erase(std::min(shown.find('?'), shown.size()));
  const auto host = shown.find("://");
  const auto at = shown.rfind('@');
  if (host != shown.npos && at != shown.npos) shown.erase(host + 3, at - host - 2);
  return {shown, text};
}

namespace {

// Every strategy writes to the same database, so that they can be compared.
std::vector<named_target> targets_for_strategies(const std::string& database) {
  std::vector<named_target> all{named_by_itself(database)};
  for (const backend& b : backends::all) {
    if (!b.stock_locks.empty() && !can_store_rows(b.name))
      all.push_back(named_by_itself(fmt::format("local:{}", b.name)));
  }
  return all;
}

}  // namespace

std::vector<named_target> read_targets(const table_options& g) {
  std::vector<named_target> all;
  if (!g.targets.empty() && !g.targets_file.empty()) {
    throw usage_error("--on and --targets cannot be used together");
  }
  if (!g.targets.empty()) {
    for (const std::string& text : g.targets) {
      all.push_back(named_by_itself(target_for(text, has_only_own_clients(g))));
      std::string& name = all.back().name;
      // URLs that differ only in their login or query need their full text as a name.
      const auto first = std::ranges::find(all, name, &named_target::name);
      if (first->target != all.back().target) name = shown_target(text);
      if (!wanted(g, name)) warn_of_unused_target(name, "--topologies excludes it");
    }
  } else if (g.targets_file.empty() && !g.database.empty() && !g.full && g.preset.empty() &&
             g.topologies.empty() && g.locks.empty() && g.clients.empty()) {
    return targets_for_strategies(g.database);
  } else if (g.targets_file.empty()) {
    for (const local::topology& t : local::topologies()) {
      all.push_back({t.name, fmt::format("local:{}", t.name)});
    }
  } else {
    all = read_targets_file(g.targets_file);
    for (named_target& t : all) t.target = target_for(t.target, has_only_own_clients(g));
  }
  std::erase_if(all, [&](const named_target& t) { return !wanted(g, t.name); });
  if (all.empty()) throw usage_error("--topologies: no target matches");
  return all;
}

std::vector<std::string> chosen_targets(const table_options& g) {
  std::vector<std::string> all = g.targets;
  if (all.empty() && !g.targets_file.empty()) {
    for (const named_target& t : read_targets_file(g.targets_file)) {
      if (wanted(g, t.name)) all.push_back(t.target);
    }
  }
  if (!all.empty() || g.topologies.empty()) return all;
  for (const local::topology& t : local::topologies()) {
    if (wanted(g, t.name)) all.push_back("local:" + t.name);
  }
  return all;
}

std::string choose_database(const table_options& g) {
  for (const std::string& scenario : scenarios_of(g)) {
    const config::job job = user_job(g, scenario);
    if (!job.writes()) continue;
    if (!job.resource_target.empty()) return job.resource_target;
    const std::vector<named_target> targets = read_targets(g);
    for (const named_target& t : targets) {
      const std::string form = expected_form(t.target);
      const auto is_named = [&form](const std::string& lock) {
        return form.starts_with(backend_of(lock));
      };
      const bool is_chosen = !g.targets.empty() || !g.targets_file.empty() ||
                             !g.topologies.empty() || std::ranges::any_of(g.locks, is_named);
      if (is_chosen && can_store_rows(form)) return t.target;
    }
    return std::ranges::all_of(targets, &named_target::is_local) ? local_resource() : "";
  }
  return "";
}

std::vector<std::string> scenarios_of(const table_options& g) {
  if (!g.scenarios.empty()) return g.scenarios;
  if (g.full) return {"contended", "one_client", std::string(own_keys), std::string(a_death)};
  if (!g.preset.empty()) return {"short_hold"};
  if (!g.sweep_text.empty()) return {report::hot_key_scenario};
  return {report::peak_scenario, report::latency_scenario, report::hot_key_scenario};
}

config::job user_job(const table_options& g, const std::string& scenario) {
  // A job may leave its length to the table.
  job_changes changes{.defaults = {"stop.duration=1s"}};
  try {
    return g.job(scenario).resolve(g, changes);
  } catch (const std::runtime_error&) {
    // It may also be complete only with a value of the sweep.
    if (g.sweep.points.empty()) throw;
    changes.overrides = g.sweep.points.front().settings;
    return g.job(scenario).resolve(g, changes);
  }
}

std::vector<table_line> lines_on(const catalogue& known, const table_options& g,
                                 std::string_view form) {
  std::vector<table_line> lines;
  for (const std::string& scenario : scenarios_of(g)) {
    const config::job& job = g.job(scenario).draft();
    for (table_line line : locks_on(known, g, user_job(g, scenario), form)) {
      const lock_kind& lock = *line.lock;
      line.scenario = scenario;
      // An adapter's handshake decides whether it has a read lock.
      if (job.read_share > 0 && lock.readers.empty() && !lock.takes_any_option) continue;
      if (!job.faults.empty() && !has_a_holder(lock)) continue;
      const bool chose_servers =
          g.full || !g.targets.empty() || !g.targets_file.empty() || !g.topologies.empty();
      if (!chose_servers && form == redlock_topology && runs_on(lock, "redis")) continue;
      if (g.sweep.points.empty()) lines.push_back(line);
      for (const sweep_point& point : g.sweep.points) lines.emplace_back(line).point = &point;
      for (const auto variant :
           lockmark::split(backends::of<&backend::table_variants>(lock.name), ' ')) {
        if (!g.full || !variant.starts_with(fmt::format("{}:", lock.name))) continue;
        lines.push_back({&lock, scenario, std::string(variant.substr(lock.name.size() + 1))});
      }
    }
  }
  if (!g.full || !g.scenarios.empty()) return lines;
  const std::vector<table_line> closed = lines;
  for (const double load : loads) {
    for (table_line l : closed) {
      l.load = load;
      if (l.scenario == own_keys) lines.push_back(std::move(l));
    }
  }
  return lines;
}

std::vector<table_line> lines_of(const catalogue& known, const table_options& g,
                                 std::span<const named_target> targets, const named_target& target,
                                 std::string_view form) {
  std::vector<table_line> lines = lines_on(known, g, form);
  if (!g.scenarios.empty() || !target.is_local()) return lines;
  std::vector<std::string> before;
  for (const named_target& t : targets) {
    if (t.name == target.name) break;
    if (t.is_local()) before.push_back(expected_form(t.target));
  }
  std::erase_if(lines, [&before](const table_line& l) {
    return l.scenario == a_death && std::ranges::any_of(before, [&l](const std::string& earlier) {
             return runs_on(*l.lock, earlier);
           });
  });
  return lines;
}

std::vector<std::string> defaults_of(const table_options& g, const table_line& l,
                                     std::string_view form, double per_s) {
  std::vector<std::string> set;
  // The runtime of an external client needs the longer runs to warm up.
  if (g.layout() == report::layout::overview && backend_of(l.lock->name) != "exec") {
    set = lengths_in_overview(l);
  } else if (g.scenarios.empty() && g.preset.empty()) {
    set = lengths_of(l);
  }
  if (!g.preset.empty()) set = {fmt::format("stop.samples={}", preset_samples), "floor=100ms"};
  // On a hot key, holds limit the rate, so it is level at once.
  if (g.scenarios.empty() && has_jvm_client(l) && l.scenario != report::hot_key_scenario &&
      l.scenario != a_death) {
    set.emplace_back(l.scenario == report::peak_scenario ? "warmup=15s" : "warmup=4s");
  }
  // With a connection per client, one load thread cannot saturate a Redis server.
  if (g.scenarios.empty() && l.scenario == report::peak_scenario &&
      backend_of(l.lock->name) == "redis") {
    set.emplace_back("connections=shared");
  }
  if (l.load > 0) {
    set.insert(set.end(), {"load.loop=poisson", fmt::format("load.rate={:.3f}/s", l.load * per_s)});
  }
  if (has_participants(g, l, form)) set.emplace_back("participants=4");
  return set;
}

config::job job_of(const table_options& g, const table_line& l, std::string_view form, double per_s,
                   std::uint64_t repetition, const std::vector<std::string>& more_defaults) {
  job_changes changes{.repetition = repetition};
  std::vector<std::string>& defaults = changes.defaults;
  defaults.push_back(fmt::format("lock={}", l.lock->name));
  if (l.client != nullptr) defaults.append_range(l.client->options);
  if (!l.option.empty()) defaults.push_back("options." + l.option);
  defaults.append_range(defaults_of(g, l, form, per_s));
  defaults.append_range(more_defaults);
  if (l.point != nullptr) changes.overrides = l.point->settings;
  if (!l.write.empty()) changes.overrides.push_back("resource.write=" + l.write);
  config::job job = g.job(l.scenario).resolve(g, changes);
  // The user has not asked whether this mistake is safe. The table only shows its effect.
  if (!l.write.empty() && job.write == config::write_mode::early_release) job.is_control = true;
  if (job.writes() && job.resource_target.empty() && !can_store_rows(form))
    job.resource_target = g.database;
  return job;
}

}  // namespace lockmark::cli
