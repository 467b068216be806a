#include "harness/report/rows/row.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/report/rows/cause.hpp"
#include "harness/report/rows/operations.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/text.hpp"
#include "harness/verdict/run_ledger.hpp"

namespace lockmark::report {
namespace {

using json = nlohmann::ordered_json;
using verdicts::saved_message;

std::string text_or_empty(const json& value) {
  return value.is_null() ? "" : value.get<std::string>();
}

// Runs before version 1.4 do not say it.
std::optional<message> why_untested(const json& verdict) {
  if (!verdict.contains("untested") || verdict.at("untested").is_null()) return std::nullopt;
  return saved_message(verdict.at("untested"));
}

// Runs before version 1.5 have an extrapolation only.
message drift_of(const json& drifting) {
  if (!drifting.contains("first_p50_ns")) return {"drifting", {}};
  const auto first = time_of(drifting.at("first_p50_ns"));
  const auto last = time_of(drifting.at("last_p50_ns"));
  if (!first || !last) return {"drifting", {}};
  return {last->ns < first->ns ? "p50_fell" : "p50_rose", {time_text(first), time_text(last)}};
}

// The time taken out for the way to a client in a process of its own; with 0 it is not known.
std::optional<message> pipe_of(const json& durations) {
  if (!durations.contains("pipe")) return std::nullopt;
  const json& pipe = durations.at("pipe");
  if (pipe.at("count") == 0 || pipe.at("mean_ns") == 0) return std::nullopt;
  const std::string mean = time_text(pipe.at("mean_ns"));
  if (pipe.at("p99_ns").is_null()) return message{"pipe", {mean}};
  return message{"pipe_and_p99", {mean, time_text(pipe.at("p99_ns"))}};
}

// Below this share of the time, clients that share a key hardly contend for it.
constexpr double mostly_held = 0.7;

// Why a key that several clients want was not held most of the time.
std::optional<message> contention_of(const json& content) {
  const json& run = content.at("run");
  const json& handoff = content.at("handoff");
  const json& held = handoff.at("held_share");
  const json& idle = handoff.at("idle_while_wanted_share");
  const bool one_client = run.at("instances") == 1 && run.at("clients_per_instance") == 1;
  if (run.at("loop") != "closed" || run.at("keys") != 1 || one_client) return std::nullopt;
  if (content.value("standby", json()).is_object()) return std::nullopt;
  if (!held.is_number() || !idle.is_number() || held > mostly_held) return std::nullopt;
  const bool by_handoffs = idle > (1 - held.get<double>()) / 2;
  return message{by_handoffs ? "held_less_by_handoffs" : "held_less_by_demand",
                 {share_text(held), share_text(idle)}};
}

std::vector<message> reasons_of(const json& content) {
  const json& run = content.at("run");
  const json& verdict = content.at("verdict");
  std::vector<message> reasons = verdicts::saved_reasons(content);
  if (!run.at("complete").get<bool>()) {
    const std::string why = headline_of(text_or_empty(run.at("why")));
    const message first =
        why.empty() ? message{"incomplete", {}} : message{"incomplete_because", {why}};
    reasons.insert(reasons.begin(), first);
  }
  for (message& m : cluster_messages(content)) reasons.push_back(std::move(m));
  const json& drifting = verdict.at("drifting");
  if (drifting.at("drifts") == true) reasons.push_back(drift_of(drifting));
  // Added after the first version of the schema.
  const json& fairness = content.at("fairness");
  if (fairness.contains("starvation")) {
    for (const json& m : fairness.at("starvation")) reasons.push_back(saved_message(m));
  }
  // Before version 1.20, the latency of an optimistic lock lasted until its commit.
  if (run.value("workload", json()) == "commit" && !content.contains("late_grants")) {
    reasons.push_back({"latency_includes_hold", {}});
  }
  if (auto contention = contention_of(content)) reasons.push_back(std::move(*contention));
  const json& durations = content.at("durations");
  if (auto pipe = pipe_of(durations)) reasons.push_back(std::move(*pipe));
  return reasons;
}

// A longer network makes another row of the same lock.
std::string topology_of(const json& run) {
  const std::string name = run.at("topology");
  const auto rtt_ns = run.value("rtt_ns", std::int64_t{0});
  const auto jitter_ns = run.value("rtt_jitter_ns", std::int64_t{0});
  if (jitter_ns > 0) {
    return fmt::format("{} +{} to {}", name, duration_text(rtt_ns),
                       duration_text(rtt_ns + jitter_ns));
  }
  return rtt_ns == 0 ? name : fmt::format("{} +{}", name, duration_text(rtt_ns));
}

// Of the run's server, or of each of several. If the job writes, that of its rows.
std::string durability_of(const json& content) {
  std::vector<std::string> all;
  const json& of_rows = look(content, {"writes", "server"});
  const json& facts = of_rows.is_null() ? content.at("provenance").at("server") : of_rows;
  for (const auto& [name, value] : facts.items()) {
    if (!name.starts_with("server.") || !name.ends_with(".durability")) continue;
    const std::string its = value;
    if (std::ranges::find(all, its) == all.end()) all.push_back(its);
  }
  return joined(all, {}, " / ");
}

// Runs before version 1.12 have neither verdict.
void read_progress_and_errors(const json& verdict, row& r) {
  if (const json errors = verdict.value("errors", json());
      !errors.is_null() && !errors.at("texts").empty()) {
    r.errors = whole_count(errors.at("total"));
    r.top_error = errors.at("texts").at(0).at("text");
    r.top_error_count = whole_count(errors.at("texts").at(0).at("count"));
    r.unexpected_errors = errors.at("unexpected");
    // Many errors are among the verdict's own reasons.
    if (r.unexpected_errors && errors.at("many") == false) {
      r.reasons.push_back(saved_message(errors.at("message")));
    }
  }
  const json progress = verdict.value("progress", json());
  if (progress.is_null()) return;
  r.progress = progress.at("state");
  if (progress.at("keys").empty()) return;
  // A blocked key is idle for another reason than slow hand-offs or low demand.
  erase_findings(r.reasons, finding_type::idle_key);
  r.progress_note = saved_message(progress.at("keys").at(0).at("message"));
  r.reasons.insert(r.stuck() ? r.reasons.begin() : r.reasons.end(), *r.progress_note);
}

utilization utilization_of(const json& content) {
  constexpr double queuing_threads = 0.5;
  const auto share = [&content](const char* name) {
    return real_of(look(content, {"verdict", "bottleneck", name}));
  };
  const auto own = [&content](const char* name) {
    return real_of(look(content, {"harness", name}));
  };
  const double cores = std::max(1.0, real_of(look(content, {"provenance", "host", "cores"})));
  return {
      .server_cpu = share("server_cpu_share"),
      .server_disk = share("server_fsync_share"),
      .load_thread = std::max(own("busiest_worker_share"), own("proxies_share")),
      .scarce_cores = own("run_queue_cores") < queuing_threads ? 0 : own("cpu_cores_used") / cores,
      .client_queues = share("key_wait_share") + share("pool_wait_share")};
}

void read_writes(const json& writes, row& r) {
  if (writes.is_null()) return;
  r.write_mode = writes.at("mode");
  r.is_control = writes.at("control");
  if (const json& why = look(writes, {"protection"}); why.is_object())
    r.protection = verdicts::saved_message(why);
  const std::string target = writes.at("target");
  const std::string version = writes.at("server").value("server.version", "");
  r.database = writes.at("server").value("server.flavour", target.substr(0, target.find(':'))) +
               " " + version.substr(0, version.find_first_of("- "));
}

row read_row(const json& content) {
  const json& run = content.at("run");
  const json& verdict = content.at("verdict");
  row r = lock_in(content);
  r.origin = provenance_of_run(content);
  r.topology = topology_of(run);
  r.scenario = text_or_empty(run.at("scenario"));
  for (std::size_t i = 0; i < r.values.size(); ++i) {
    r.values[i] = read_figure(figures()[i], content);
  }
  r.connections = run.value("connections", "auto");
  r.clients = whole_count(run.at("instances")) * whole_count(run.at("clients_per_instance"));
  std::uint64_t most_in_ramp = 0;
  for (const json& stage : look(content, {"stages"}))
    most_in_ramp = std::max({most_in_ramp, count_of(look(stage, {"from_clients"})),
                             count_of(look(stage, {"to_clients"}))});
  if (most_in_ramp > 0) r.clients = most_in_ramp;
  r.has_one_client_per_instance = run.at("clients_per_instance") == 1;
  r.busy = utilization_of(content);
  read_writes(look(content, {"writes"}), r);
  r.safety_class = verdict.at("safety_class");
  r.durability = durability_of(content);
  r.at_rate = run.at("loop") != "closed";
  r.complete = run.at("complete");
  r.valid = r.complete && verdict.at("valid") == true;
  r.fell_short = !r.complete || verdict.value("incomplete", false);
  r.only_noise = r.complete && verdict.value("only_noise", false);
  r.bound = r.valid && !verdict.at("bound").is_null();
  if (r.bound) r.affected = affected_metrics_of(content);
  r.reasons = reasons_of(content);
  read_progress_and_errors(verdict, r);
  const std::uint64_t tokens = token_findings(content);
  r.only_stale_tokens = tokens > 0 && verdict.at("violations") == tokens;
  r.untested = why_untested(verdict);
  r.obligations = verdicts::ledger_of_run(content);
  if (content.value(json::json_pointer("/late_grants/timeout_ignored"), false)) {
    r.reasons.push_back(
        {"verdict_timeout_ignored", {content.at("late_grants").at("count").dump()}});
  }
  // No column shows lost locks, so they become a footnote.
  for (const verdicts::obligation& o : r.obligations.all()) {
    if (o.why.is(finding_type::lost_locks)) r.reasons.push_back(o.why);
  }
  // Runs before version 1.14 always checked every key.
  if (const json checked = verdict.value("checked", json());
      !checked.is_null() && checked.at("all") == false) {
    r.partly_checked = r.reasons.emplace_back(saved_message(checked.at("message")));
  }
  if (const json even = verdict.value("even_arrivals", json()); !even.is_null())
    r.reasons.push_back(saved_message(even));
  // If nothing was measured, the figures have that reason already.
  if (r.untested && !r.untested->is(finding_type::untested_without_attempts))
    r.reasons.push_back(*r.untested);
  return r;
}

std::size_t place_of(std::string_view name) {
  return static_cast<std::size_t>(&known_figure(name) - figures().data());
}

}  // namespace

const std::optional<interval>& row::interval_of(const figure& f) const {
  static const std::optional<interval> none;
  return intervals.empty() ? none : intervals[place_of(f.name)];
}

const reading& row::operator[](std::string_view name) const {
  return values[place_of(name)];
}

reading& row::operator[](std::string_view name) {
  return values[place_of(name)];
}

std::string row::cell(std::string_view name) const {
  const figure& f = known_figure(name);
  return cell_text(f, (*this)[name], is_bound(f));
}

std::uint64_t row::samples() const {
  // A run folder that is not ours may claim any number.
  constexpr double most = 0x1.fffffffffffffp63;
  const double claimed = (*this)["samples"].value.value_or(0);
  return claimed > 0 ? static_cast<std::uint64_t>(std::min(claimed, most)) : 0;
}

bool row::failed() const {
  return stuck() || (*this)["violations"].value.value_or(0) > 0;
}

void row::mark_low_peak(const message& why) {
  reasons.push_back(why);
  if (!bound) affected = {.from_quantile = HUGE_VAL, .tps_gain = 1};
  bound = affected.throughput = true;
}

void row::add_obligations(const verdicts::ledger& of_run) {
  obligations.add(of_run);
  if (obligations.has(verdicts::kind::completed, verdicts::state::refuted))
    complete = valid = false;
}

bool has_refused_percentile(const row& r) {
  return std::ranges::any_of(
      figures(), [&r](const figure& f) { return is_kept_by_operation(f) && r[f.name].refused; });
}

std::string grants_text(const row& r, std::string_view separator) {
  std::vector<std::string> parts;
  for (const char* name : {"p50", "p99"}) {
    const std::string metric = fmt::format("granted_{}", name);
    if (r[metric].value) parts.push_back(fmt::format("{} {}", name, r.cell(metric)));
  }
  return parts.empty() ? "too few" : joined(parts, {}, separator);
}

std::uint64_t token_findings(const json& content) {
  const auto count = [](const json& section, const char* name) -> std::uint64_t {
    return section.contains(name) ? whole_count(section.at(name)) : 0;
  };
  const json& safety = content.at("safety");
  const json guard = safety.value("guard", json());
  if (!safety.contains("certain_violations")) return 0;
  // As in run::result::violations(); each hold accesses the guarded resource twice.
  const auto overlaps = std::max(count(safety, "certain_violations"), count(guard, "lost_updates"));
  const auto stale =
      std::max(count(safety, "stale_tokens"), (count(guard, "stale_accesses") + 1) / 2);
  return stale - std::min(stale, overlaps);
}

row row_of(const recorded_run& run) {
  row r = from_content(run, read_row);
  r.run = run.name;
  r.operations = from_content(run, operation_rows);
  return r;
}

std::vector<row> by_backend(std::vector<row> rows, std::span<const std::string_view> backends) {
  const auto group = [](const row& r) { return std::pair(r.scenario, r.sweep); };
  const auto scenarios = distinct(rows, group);
  const auto topologies = distinct(rows, &row::topology);
  const auto lock = [](const row& r) { return std::pair(r.lock, r.client_source()); };
  const auto locks = distinct(rows, lock);
  const auto place = [&](const row& r) {
    const std::string_view backend = std::string_view(r.lock).substr(0, r.lock.find('/'));
    return std::tuple(std::ranges::find(scenarios, group(r)), r.is_of_broken_lock,
                      std::ranges::find(backends, backend), std::ranges::find(locks, lock(r)),
                      std::ranges::find(topologies, r.topology));
  };
  std::stable_sort(rows.begin(), rows.end(),
                   [&](const row& a, const row& b) { return place(a) < place(b); });
  return rows;
}

}  // namespace lockmark::report
