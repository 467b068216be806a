#include "studies/capacity/capacity_rows.hpp"

#include <algorithm>
#include <set>

#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/target/target.hpp"
#include "runner/execution/execute.hpp"
#include "runner/execution/traces.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/jobs/options.hpp"
#include "runner/jobs/unused_settings.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"

namespace lockmark::cli {
namespace {

// Each key declares whether a search replaces it. The entries before the last one have the values
// that a search keeps, and the more specific reasons.
std::vector<replaced_keys> replaced_by_search(const config::job& job) {
  constexpr std::string_view chooses_load =
      "a capacity search chooses its own rates and lengths (see --want and --budget)";
  return {{"stop.samples stop.owner_changes load.cycles load.think", chooses_load, "0 0s"},
          {"load.loop", chooses_load, "open poisson"},
          {"floor", "a capacity search does not measure lockmark's own overhead", "0s"},
          {job.trace_file.empty() ? "" : "warmup",
           "a capacity search repeats a part of the trace without one", "0s"},
          {config::keys_replaced(config::key_replacement::by_search), chooses_load}};
}

struct lock_choice {
  std::string name;  // as the user wrote it; empty for the job's lock or the usual one
  std::string lock;
  std::vector<std::string> settings;
};

// A name that is no pattern may also be a faulty lock or a client with a version.
std::vector<lock_choice> lock_choices(const catalogue& known, const capacity_options& g,
                                      bool writes) {
  std::vector<lock_choice> all;
  const auto add = [&all](const std::string& name) {
    if (std::ranges::count(all, name, &lock_choice::name) > 0) return;
    all.push_back({.name = name, .lock = name, .settings = {setting_of("--lock", "lock", name)}});
  };
  for (const std::string& pattern : g.locks) {
    if (pattern.empty()) continue;
    if (pattern.find_first_of("*?[") == std::string::npos) {
      add(pattern);
      continue;
    }
    check_lock_patterns(known, {pattern});
    for (const lock_kind& lock : known.locks()) {
      if (lock.is_control || (lock.rows == row_place::only_rows && !writes)) continue;
      if (matches_glob(pattern, lock.name)) add(std::string(lock.name));
    }
  }
  for (const chosen_client& client : read_clients(g.clients)) {
    all.push_back({.name = client.name, .lock = client.lock, .settings = client.settings()});
  }
  return all;
}

// The search repeats the busiest minute of the trace, unless the job selects a period.
capacity::replayed_trace choose_period(config::job& job) {
  const trace::recording& recorded = recording_of(job);
  const bool is_users_period = job.trace_from != duration{} || job.trace_to != duration{};
  if (!is_users_period) {
    const trace::row_range busiest =
        trace::busiest_period(recorded.spool_path(), std::chrono::minutes{1});
    job.trace_from = busiest.start;
    job.trace_to = busiest.start + busiest.length;
  }
  job.warmup = {};
  config::job attached = job;
  trace::summary summary = attach_trace(attached, false);
  const trace::row_range range =
      trace::spool_reader(recorded.spool_path()).range(job.trace_from, job.trace_to);
  const auto seconds = [](duration d) { return std::chrono::duration<double>(d).count(); };
  return {.file = job.trace_file,
          .spool = recorded.spool_path(),
          .summary = std::move(summary),
          .from_s = seconds(range.start),
          .to_s = seconds(range.start + range.length),
          .is_users_period = is_users_period,
          .rate_per_s = attached.rate ? attached.rate->per_second() : 0};
}

}  // namespace

std::vector<capacity_row> capacity_rows(const catalogue& known, const capacity_options& g) {
  const job_template source = job_or_replay(g.job, g);
  const std::vector<lock_choice> choices = lock_choices(known, g, source.resolve(g, {}).writes());
  std::vector<std::string> targets = distinct(g.targets);
  const bool is_own =
      choices.empty() ? is_own_client(source.resolve(g).lock) : has_only_own_clients(g);
  for (std::string& target : targets) target = target_for(target, is_own);
  if (targets.empty()) targets.emplace_back();  // reported once the job has been checked
  const bool is_one_row = targets.size() == 1 && choices.size() <= 1;
  std::vector<capacity_row> rows;
  std::set<std::string> tested;
  for (const std::string& target : targets) {
    std::vector<lock_choice> fitting = choices;
    if (!is_one_row && !target.empty()) {
      std::erase_if(fitting, [&, form = expected_form(target)](const lock_choice& choice) {
        return !runs_on(known.lock(choice.lock), form);
      });
    }
    if (fitting.empty()) fitting.emplace_back();
    for (const lock_choice& choice : fitting) {
      tested.insert(choice.name);
      const std::string shown = shown_target(target);
      config::job job = source.resolve(g, {.defaults = choice.settings});
      job.lock = full_lock_name(known, job.lock, target);
      rows.push_back({.target = target,
                      .label = choice.name.empty() ? shown : choice.name + " on " + shown,
                      .job = {source.name(), std::move(job)}});
    }
  }
  for (const lock_choice& choice : choices) {
    const bool is_named =
        std::ranges::count(g.locks, choice.name) + std::ranges::count(g.clients, choice.name) > 0;
    if (!is_named || tested.contains(choice.name)) continue;
    throw usage_error("{} runs on none of these targets; {}", choice.name,
                      needed_target(known.lock(choice.lock)));
  }
  warn_of_unused_locks(known, g, g.targets, tested);
  const config::job& first = rows.front().job.job;
  report_unused(unused_settings(source, g, first, {}, replaced_by_search(first)), g);
  return rows;
}

capacity::subject subject_of(const catalogue& known, const resolved_target& where, named_job& job) {
  if (job.job.lock.empty()) job.job.lock = known.usual_lock(where.form, job.job);
  const lock_kind& lock = known.lock(job.job.lock);
  if (lock.is_control || job.job.is_control)
    throw usage_error(
        "a control loses updates, so it has no capacity; compare it with lockmark table");
  capacity::subject what;
  what.lock = lock.name;
  what.client_file = found_in(config::redacted(job.job).options, "client");
  what.topology = where.topology;
  what.target = where.redacted;
  what.scenario = job.name;
  what.holders = lock.holders == nullptr ? 1 : lock.holders(lock_options(lock, job.job));
  what.fair = lock.has.has(feature::fair);
  what.optimistic = lock.has.has(feature::optimistic);
  what.renewable = lock.has.has(feature::renewable);
  what.leased = lock.has.has(feature::lease);
  what.shares_session = lock.has.has(feature::session_timeout);
  what.session_bound = lock.has.has(feature::session_bound);
  const auto wait = job.job.options.find("wait");
  what.polls = !lock.has.has(feature::server_wait) ||
               (wait != job.job.options.end() &&
                (wait->second == "nowait" || wait->second == "skip_locked"));
  what.is_external = backend_of(lock.name) == "exec";
  what.locks_rows = lock.rows == row_place::own_table && !what.optimistic;
  const auto target = config::parse_target(where.url);
  what.is_cluster = where.local_servers.size() > 1 || (target && target->hosts.size() > 1);
  what.in_memory = where.form == "memory";
  return what;
}

capacity::findings prepare_row(const catalogue& known, const capacity::settings& s,
                               capacity_row& row) {
  std::optional<capacity::replayed_trace> trace;
  if (!row.job.job.trace_file.empty()) trace = choose_period(row.job.job);
  resolved_target expected;
  expected.redacted = shown_target(row.target);
  expected.form = expected.topology = expected_form(row.target);
  named_job job = row.job;
  capacity::subject what = subject_of(known, expected, job);
  return capacity::first_findings(std::move(what), job.job, s, std::move(trace));
}

}  // namespace lockmark::cli
