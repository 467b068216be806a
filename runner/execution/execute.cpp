#include "runner/execution/execute.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>

#include "deploy/inject/local_injector.hpp"
#include "deploy/local/effective_settings.hpp"
#include "drivers/backends.hpp"
#include "drivers/combined.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/session_override.hpp"
#include "harness/engine/run/guarding.hpp"
#include "harness/job/connections.hpp"
#include "harness/job/job_file.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/target/target.hpp"
#include "runner/agents/agents.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/execution/participants.hpp"
#include "runner/execution/recorded_execution.hpp"
#include "runner/execution/resource.hpp"
#include "runner/execution/traces.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/jobs/row_labels.hpp"
#include "runner/saving/hidden_values.hpp"
#include "runner/servers/admins.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/probe_memory.hpp"
#include "runner/servers/transport.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

// Measures the harness itself, without a server: own keys, closed loop, memory lock.
run::floor_measurement measure_floor(const catalogue& known, const config::job& of,
                                     const real_clock& clock) {
  config::job job = config::default_job();
  job.lock = "memory/lock";
  job.instances = of.instances;
  job.clients = of.clients;
  job.threads = of.threads;
  job.keys.kind = config::key_choice::shape::own;
  job.warmup = of.floor / 10;
  job.stop_duration = of.floor;
  job.stop_samples = 0;
  job.floor = 0s;
  const lock_kind& lock = known.lock(job.lock);
  const std::string id = "floor";
  const auto behind = lock.make({"memory:", names_of(job, id), {}});
  run::setup s{.job = job,
               .lock = lock,
               .behind = *behind,
               .workload = known.workload("mutex"),
               .run_id = id,
               .target = "memory:",
               .topology = "memory"};
  s.interrupts = &interrupts();
  const run::result r = run::run_job(s, clock);
  const stats::histogram& response = r.totals[run::series::response];
  return {r.tps(), response.value_at_quantile(0.5), response.value_at_quantile(0.99)};
}

// Lock clients in processes of their own do not count their commands; their server does.
std::unique_ptr<driver> make_driver(const catalogue& known, const lock_kind& lock,
                                    const resolved_target& where, const driver_setup& setup) {
  auto made = lock.make(setup);
  const bool has_counters = where.form != "exec" && where.form != any_server_form;
  if (backend_of(lock.name) != "exec" || !has_counters) return made;
  const lock_kind& usual = known.lock(known.usual_lock(where.form, config::default_job()));
  return counted_by(std::move(made),
                    usual.make({where.url, setup.run_names, lock_options(usual, {})}));
}

// Built-in locks negotiate their transport and report it. Adapters need to be told, and so do
// faults that read requests.
local::run_settings settle_servers(resolved_target& where, const lock_kind& lock,
                                   option_values& options, const run_request& e) {
  local::run_settings settings =
      local::settings_of_run(where.local_name, where.setting_warnings, lock.name, options);
  settings.stores_in_memory = where.stores_in_memory;
  const auto reads_requests = [](const faults::fault_plan& plan) { return !plan.on.empty(); };
  const bool is_needed = backend_of(lock.name) == "exec" ||
                         std::ranges::any_of(faults::read_faults(e.job.faults), reads_requests);
  if (is_needed && e.host->starts_processes() && settle_transport(where.url, options)) {
    settings.facts.emplace_back(session_fact::transport, session_fact::plain_text);
  }
  return settings;
}

// Refuses an `rtt` that would not be one: clients reach servers that Sentinel names by themselves,
// and so those that a Cluster names of which the target has one node only.
void check_network(const resolved_target& where, const config::job& job) {
  if (job.rtt == 0s) return;
  const auto target = config::parse_target(where.url);
  if (target->hosts.empty()) {
    throw usage_error("rtt: cannot add network delay, because the target {} has no server address",
                      where.redacted);
  }
  const bool others_are_named =
      target->scheme.ends_with("+sentinel") || target->scheme.ends_with("+clusters");
  if (where.own || !others_are_named || !target->nat.empty()) return;
  throw usage_error(
      "rtt: lockmark can delay traffic only to servers listed in the target; list the primaries "
      "and replicas of {} with ?nat=HOST:PORT>HOST:PORT,...",
      where.redacted);
}

// Null for a job with neither faults nor a network of its own.
std::unique_ptr<inject::local_injector> injector_for(
    resolved_target& where, const config::job& job, const std::string& run_id,
    inject::local_injector::environment environment = {}) {
  const auto plans = faults::read_faults(job.faults);
  if (plans.empty() && job.rtt == 0s) return nullptr;
  if (environment.planned_topology.empty()) check_network(where, job);
  environment.own = where.own ? &*where.own : nullptr;
  environment.between = where.between.get();
  environment.url = where.url;
  environment.participants = static_cast<std::uint32_t>(job.participants);

  environment.key = fmt::format("{}lockmark:{}:k0", job.prefix, run_id);
  environment.latency = {job.rtt / 2, job.rtt_jitter / 2};
  return std::make_unique<inject::local_injector>(std::move(environment), plans);
}

void connect_to_user(const run_request& e, run::setup& s) {
  s.scenario = e.scenario;
  s.arguments = e.arguments;
  for (const gate::threshold& limit : e.limits) s.limits.push_back(limit.name());
  s.interrupts = &interrupts();
  s.on_progress = e.on_progress;
  s.on_finding = e.on_finding;
  s.pacer = e.pacer;
  s.idle_latency = e.idle_latency;
  s.on_leftovers = [](const std::string& text) { fmt::print(stderr, "\nlockmark: {}\n", text); };
}

features usual_expiry_on(std::string_view scheme) {
  return scheme == "tcp" ? features{} : backends::of<&backend::client_expiry>(scheme);
}

// Sets setup::external, setup::servers and setup::secrets.
void set_up_verdicts(const resolved_target& where, run::setup& s) {
  const auto option = s.job.options.find("server");
  const bool by_option = where.form == "exec" && option != s.job.options.end();
  const auto server = config::parse_target(by_option ? option->second : where.url);
  if (server) s.secrets = {server->password, server->sentinel_password, server->tls.key_password};
  run::server_location& servers = s.servers.emplace();
  if (server) servers.hosts = server->hosts;
  servers.programs = server_programs_for(server ? server->scheme : where.form);
  if (!s.lock.name.starts_with("exec/")) return;
  run::external_client& client = s.external.emplace();
  client.has_server = where.form != "exec";
  if (s.lock.name == "exec/lock")
    client.assumed_expiry = usual_expiry_on(server ? server->scheme : "");
}

run::server_cpu_setup server_cpu_of(resolved_target& where, const run::setup& s) {
  if (where.form == "memory" || (s.external && !s.external->has_server)) return {};
  run::server_cpu_setup cpu{.idle = &where.idle_cores};
  for (const local::server_info& server : where.own ? where.own->servers() : where.local_servers)
    cpu.processes[server.name] = server.pid;
  if (!s.external)
    cpu.connections =
        connections_in_effect(s.lock.name, config::print_connections(s.job.connections));
  return cpu;
}

// Shows the run to Prometheus from its start, and to the callback that may end it early.
void show(const run_request& e, run::setup& s, std::atomic<bool>& seen_enough) {
  if (e.exporter != nullptr) e.exporter->begin(run::blank_result(s));
  if (e.exporter == nullptr && !e.is_enough) return;
  s.seen_enough = &seen_enough;
  s.on_live = [&e, &seen_enough](const run::live_view& v) {
    if (e.exporter != nullptr) e.exporter->update(v);
    if (e.is_enough && e.is_enough(v)) seen_enough = true;
  };
}

// The participants of a job, on this machine or on agents. Null if it runs in threads.
std::unique_ptr<run::separate_pool> participants_of(const resolved_target& where,
                                                    const run::process_pool_setup& who,
                                                    const real_clock& clock, const run_request& e) {
  if (e.from != nullptr) return e.from->make_pool(who, where);
  return e.host->starts_processes() ? make_participants(where, who, clock) : nullptr;
}

option_values participant_options(const run_request& e, const option_values& options,
                                  const std::optional<exec::client_snapshot>& client) {
  return client && e.from != nullptr ? with_expected_code(options, client->code) : options;
}

void watch_client(const exec::client_snapshot& client, run::setup& s) {
  s.client = client.code;
  s.changed_client_file = [&client] { return client.changed_file(); };
}

void check_history(const lock_kind& lock, const config::job& job) {
  if (job.read_share > 0) {
    throw usage_error(
        "--history cannot be used with read_share, because the history format supports only "
        "exclusive locks");
  }
  if (config::most_keys_per_attempt(job) > 1) {
    throw usage_error(
        "--history cannot be used with keys_per_attempt, because the history format cannot show "
        "that a server has aborted an attempt and freed its keys");
  }
  if (!lock.has.has(feature::optimistic)) return;
  throw usage_error(
      "--history cannot be used with {}, because an optimistic lock has no acquire and release "
      "operations to record",
      lock.name);
}

void check_rows(const lock_kind& lock, const config::job& job) {
  if (job.key_count() <= config::max_keys_with_rows) return;
  throw usage_error(
      "keys: {} needs an existing row for each key, so it supports at most {} keys and not {}; use "
      "fewer keys or a lock that needs no rows",
      lock.name, config::max_keys_with_rows,
      job.operations.empty() ? config::print_key_choice(job.keys)
                             : std::to_string(job.key_count()));
}

// Resolves what the job leaves open, and checks that it fits the lock.
struct resolved_job {
  resolved_job(const catalogue& known, const resolved_target& where, run_request& e)
      : lock(lock_for(known, where, e.job)),
        workload(known.workload_for(lock, e.job)),
        options(lock_options(lock, e.job)),
        needs_rows(lock.needs_rows != nullptr && lock.needs_rows(options)) {
    e.job.workload = workload.name;
    for (auto& [name, value] : e.job.options) value = options.at(name);  // TRUE is stored as true
    if (e.from != nullptr) check_for_agents(where);
    if (e.from != nullptr) e.from->place(e.job, lock);
    if (!e.job.trace_file.empty()) trace = attach_trace(e.job, needs_rows || e.job.writes());
    if (e.pacer != nullptr) e.job.stop_duration = e.job.stop_at_most = config::longest_duration;
    if (needs_rows) check_rows(lock, e.job);
    run::check_fit(e.job, lock, workload);
    if (lock.holders != nullptr) holders = lock.holders(options);
    run::check_guard(e.job, lock, holders);
    if (e.history) check_history(lock, e.job);
  }

  const lock_kind& lock;
  const workload_kind& workload;
  option_values options;
  const bool needs_rows;
  std::optional<trace::summary> trace;
  std::uint32_t holders = 1;  // how many may hold a key
};

std::string_view default_lock(const catalogue& known, const resolved_target& where,
                              const config::job& job) {
  if (where.form != any_server_form) return known.usual_lock(where.form, job);
  if (!job.options.contains("command") && !job.options.contains("client")) refuse_any_server();
  return "exec/lock";
}

}  // namespace

const lock_kind& lock_for(const catalogue& known, const resolved_target& where, config::job& job) {
  if (job.lock.empty()) job.lock = default_lock(known, where, job);
  const lock_kind& lock = known.lock_for(job);
  if (!runs_on(lock, where.form)) {
    if (where.form == any_server_form) refuse_any_server(lock.name);
    throw usage_error("lock {} runs on {}, but the target {} has the topology {}; {}", lock.name,
                      lock.topologies, where.redacted, where.form, needed_target(lock));
  }
  return lock;
}

void refuse_hidden(const config::job& job) {
  std::vector<std::string> errors;
  for (const std::string& key : config::hidden_keys(job)) {
    errors.push_back(fmt::format(
        "{0}: the value was redacted when the job was saved; supply it with --set {0}=...", key));
  }
  if (!errors.empty()) throw usage_error(config::error_list(errors));
}

void check_for_agents(const resolved_target& where) {
  if (where.form != "memory") return;
  throw usage_error(
      "--agents: the target {} exists inside one process only; use a server, such as local:redis",
      where.redacted);
}

resolved_target expected_target(const std::string& target) {
  resolved_target expected;
  expected.redacted = shown_target(target);
  expected.form = expected_form(target);
  // The URL of a pooler is that of a single server. The driver decides which locks work behind it.
  if (expected.form.ends_with("-pgbouncer")) expected.form.erase(expected.form.find('-'));
  if (target.starts_with("local:")) expected.local_name = target.substr(target.find(':') + 1);
  return expected;
}

void check_execution(const catalogue& known, const std::string& target, run_request e) {
  check_local_name(target);
  resolved_target where = expected_target(target);
  const std::string planned = where.local_name;
  if (planned.empty()) where = resolve_target(target);
  const resolved_job resolved(known, where, e);
  const std::string run_id = e.host->next_run_id();
  injector_for(where, e.job, run_id,
               {.url = {}, .key = {}, .only_checks = true, .planned_topology = planned});
  // A driver checks its options when it is made, and contacts its servers only later.
  if (!planned.empty()) return;
  resolved.lock.make({where.url, names_of(e.job, run_id), resolved.options, "", stock_of(e.job),
                      e.job.session_timeout});
}

executed execute(const catalogue& known, resolved_target& where, run_request e) {
  refuse_hidden(e.job);
  check_limit_operations(e.limits, e.job);
  auto [lock, workload, options, needs_rows, trace, holders] = resolved_job(known, where, e);
  const local::run_settings settings = settle_servers(where, lock, options, e);

  const real_clock clock;
  const std::string run_id = e.host->next_run_id();
  const auto injector = e.host->starts_processes() ? injector_for(where, e.job, run_id) : nullptr;
  // With participants, this process's own requests are neither part of the load nor subject to its
  // faults.
  const bool apart = injector && e.job.participants > 0;
  const std::string url = injector && !apart ? injector->url_of() : where.url;
  const names run_names = names_of(e.job, run_id);
  const std::string client_log = (run_folder_of(e, run_id) / "adapter.log").string();
  const auto behind =
      make_driver(known, lock, where,
                  {url, run_names, options, client_log, stock_of(e.job), e.job.session_timeout});
  run_resource resource(e.job, where, e.resource, e.host->starts_processes());
  const auto client = inspect_client(e.job, where.url);
  if (client && e.on_client) e.on_client(client->code);
  if (where.form == any_server_form && inject::needs_of(e.job).proxies && e.check_proxy_is_used) {
    e.check_proxy_is_used(lock, {where.url, run_names, options});
  }
  const auto way_of = [&](std::uint32_t n) { return injector ? injector->url_of(n) : where.url; };
  const run::process_pool_setup apart_setup{
      .job = e.job,
      .lock = lock,
      .workload = workload,
      .options = resource.for_participants(participant_options(e, options, client)),
      .holders = holders,
      .run_id = run_id,
      .target_of = way_of,
      .notes_answers = e.history,
      .shown_target = where.redacted,
      .topology = where.topology,
      .paced = e.pacer != nullptr,
      .client_log = client_log};
  const auto workers = participants_of(where, apart_setup, clock, e);
  if (injector && workers) injector->bind(workers->control());

  run::setup s{.job = e.job,
               .lock = lock,
               .behind = *behind,
               .workload = workload,
               .holders = holders,
               .run_id = run_id,
               .target = where.redacted,
               .topology = where.topology,
               .topology_kind = where.topology.find("://") == std::string::npos ? "" : where.kind,
               .reimplements = library_of(lock.name, lock.algorithm)};
  if (e.job.floor > 0s) s.measure_floor = [&] { return measure_floor(known, e.job, clock); };
  set_up_verdicts(where, s);
  if (e.host->starts_processes()) s.server_cpu = server_cpu_of(where, s);
  resource.attach(s, url);
  s.client_log = client_log;
  std::tie(s.keys, s.needs_rows, s.trace) = std::tie(run_names.keys, needs_rows, trace);
  if (client) watch_client(*client, s);
  probe_memory own_probes;
  s.probe = &(e.probes != nullptr ? *e.probes : own_probes).record_of(s, options, where);
  s.injector = injector.get();
  s.participants = workers.get();
  s.make_admin = admin_for(where, e.job, run_id);
  s.make_stand_in = stand_in_for(known, where, e.job);
  connect_to_user(e, s);
  std::atomic<bool> seen_enough{false};
  show(e, s, seen_enough);
  return run_and_record(e, s, settings);
}

std::optional<run::result> execute_unsaved(const catalogue& known, resolved_target& where,
                                           run_request e) {
  std::error_code ignored;
  std::string folder = (std::filesystem::temp_directory_path(ignored) / "lockmark-XXXXXX").string();
  if (mkdtemp(folder.data()) == nullptr) return std::nullopt;
  e.runs = folder;
  std::optional<run::result> result;
  try {
    result = execute(known, where, std::move(e)).result;
  } catch (const no_server&) {
    std::filesystem::remove_all(folder, ignored);
    throw;
  } catch (const std::runtime_error&) {
    result.reset();
  }
  std::filesystem::remove_all(folder, ignored);
  return result;
}

}  // namespace lockmark::cli
