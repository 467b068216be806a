#include "studies/capacity/capacity_runs.hpp"

#include <fmt/core.h>

#include <array>
#include <chrono>
#include <cmath>

#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/load/worker.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/run/waits.hpp"
#include "harness/output/text/text.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/measure/step_meter.hpp"

namespace lockmark::cli {
namespace {

capacity::stretches stretches_of(const run::result& r, std::int64_t late_after_ns) {
  const std::chrono::duration<double> interval = run::interval_length;
  capacity::stretches all{{},
                          interval.count() * static_cast<double>(r.bootstrap.intervals_per_row())};
  for (const auto& sum : r.bootstrap.row_sums(late_after_ns, r.job.wait.count())) {
    all.parts.push_back({sum.attempts, sum.late, sum.sum_ns / 1e9 / all.part_s});
  }
  return all;
}

void observe_limit(const run::result& r, capacity::observation& o) {
  using run::resource;
  const bool is_own =
      !r.account.named.empty() && r.account.named.front().kind == run::cause_kind::load_generator;
  const resource limit = is_own ? resource::load_generator : r.account.limit();
  o.limit = limit == resource::host     ? resource::load_generator
            : limit == resource::stalls ? resource::server
                                        : limit;
  if (!r.account.named.empty()) o.advice = text_of(r.account.named.front().advice);
  o.server_was_saturated = limit == resource::server && run::saturated_server(r);
  o.lacked_cores = limit == resource::load_generator ||
                   run::lacks_idle_cores(r.self, !r.hosts.empty(), r.job.instances);
  if (has_finding(r.verdict.reasons, finding_type::starved)) {
    // A saturated resource cannot have lost more time than all threads together waited for a core.
    const double lost = std::min(noise::largest_loss, r.self.run_queue_cores.value_or(0));
    o.starved_gain = std::min(r.verdict.range.tps_gain, 1 / (1 - lost));
  }
  const run::server_report& did = r.server_did;
  // One item can grow too. The buffers of the connections grow by less than this.
  const bool has_grown =
      did.bytes > (1U << 20) + (r.job.clients_in_all() << 16) && r.grants_in_all > 0;
  if (!did.free_bytes || did.bytes == 0 || (!run::items_per_grant(r) && !has_grown)) return;
  o.storage = {static_cast<double>(did.bytes) / static_cast<double>(r.grants_in_all),
               static_cast<double>(*did.free_bytes), did.is_trimmed, r.grants_in_all, o.run};
}

std::string percentile_text(const stats::quantile_estimate& q) {
  if (!q.supported) return "";
  return fmt::format(
      ", {} {}", capacity::quantile_name(q.q),
      report::time_text(report::time_value{q.value.value_ns, q.value.censored, q.value.refused}));
}

}  // namespace

capacity::observation observe(const run::result& r, const std::string& folder,
                              const std::vector<capacity::objective>& objectives) {
  capacity::observation o;
  o.run = folder;

  o.granted_per_s = r.tps();
  o.granted_share = r.success_rate();
  if (const auto tries = std::max(r.attempts(), r.totals.counts[run::counter::tries]); tries > 0) {
    o.granted_share_of_tries =
        static_cast<double>(r.totals.counts[run::counter::granted]) / static_cast<double>(tries);
  }
  const auto& refused = r.totals.failed_service.times.refused;
  if (refused && 2 * r.totals.counts[run::counter::refused_busy] > r.totals.counts.not_granted()) {
    o.refused_after_s = static_cast<double>(refused->value_at_quantile(0.5)) / 1e9;
  }
  o.dropped = r.totals.counts[run::counter::dropped];
  o.clients_all_busy = r.self.clients_all_busy && r.job.arrives_by_rate();
  for (const capacity::objective& goal : objectives) {
    o.against.push_back(stretches_of(r, goal.limit_ns));
  }
  o.quantiles = stats::estimate_quantiles(r.responses(), r.bootstrap,
                                          capacity::observed_quantiles(objectives), r.job.seed);
  if (r.job.writes() && r.window_ns > 0)
    o.granted_per_s = static_cast<double>(r.totals.writes.commits) / r.window_s();
  if (const auto& calls = r.totals.writes.calls; calls && !r.lock_has.has(feature::optimistic))
    o.write_s = to_seconds(duration{calls->value_at_quantile(0.5)});
  o.hold = r.totals[run::series::hold];
  o.release = r.totals[run::series::release];
  o.renewal = r.totals[run::series::renewal];
  o.transfer = r.found.transfer;
  o.self_reacquire = r.found.self_reacquire;
  const auto commands = r.server.find("commands");
  const std::uint64_t sent = commands != r.server.end() ? commands->second : r.sent.commands;
  if (r.grants_in_all > 0) {
    o.commands_per_grant = static_cast<double>(sent) / static_cast<double>(r.grants_in_all);
  }
  // Errors under overload count against the objective; they are not the load generator's fault.
  o.valid = r.verdict.valid || r.verdict.invalid_only_for_errors;
  observe_limit(r, o);
  o.reasons = texts_of(r.verdict.reasons);
  return o;
}

void capacity_runs::show_step(const capacity::probed& step) {
  std::string latency = percentile_text(step.quantiles.front());
  if (latency.empty()) {
    latency =
        fmt::format(", {} late", capacity::percent_text(step.found.objectives.front().late.share));
  }
  if (step.found.dropped > 0)
    latency += fmt::format(", {} dropped", with_separators(std::to_string(step.found.dropped)));
  const auto lag_ns = std::llround(1e9 * step.noise.timer_lag_s);
  runner_.log(fmt::format(
      "{:<7} {:>7}/s: {}/s granted{}, host lag {}{}", name_of(step.what.phase),
      report::rate_text(step.what.rate_per_s), report::rate_text(step.granted_per_s), latency,
      report::duration_text(lag_ns), lies_within(step.found) ? "" : ", objective missed"));
}

capacity::observation capacity_runs::make(const config::job& job, const std::string& title,
                                          run::pacer* pacer) {
  run_request request;
  request.pacer = pacer;
  if (title == "server search") runner_.log("searching again with keys that do not contend");
  planned_run plan{.row = title, .scenario = scenario_, .job = job};
  plan.job.sizes_clients = false;  // the study chooses them
  const executed done = runner_.measure(plan, where_, std::move(request));
  made_.push_back(done.written);
  if (runner::is_interrupted()) throw study_ended("interrupted", 3);
  const std::string& name = done.written.name;
  // A step that overloads the lock is INVALID as a run, but the search needs it.
  using verdicts::kind;
  const verdicts::verdict v =
      verdicts::conclude(report::row_of(done.written)
                             .obligations.only({kind::exclusion, kind::progress, kind::completed}));
  if (v.exit_status() != 0) {
    const bool has_failed = v.is() == verdicts::grade::fail;
    const std::string why =
        has_failed ? report::verdict_sentence(done.written) : done.result.full_why();
    throw study_ended(fmt::format("run {}: {}", name, why), v.exit_status());
  }
  if (const auto hung = run::hung_clients_of(done.result)) {
    throw client_broken(fmt::format("run {} is INVALID: {}", name, text_of(*hung)));
  }
  // A search may not return to a leaked key, and every run would wait for a lease to expire.
  const run::progress_verdict& progress = done.result.progress;
  if (progress.leaks()) throw client_broken(text_of(progress.unserved.front().summary));
  if (!done.result.shortfalls.empty()) {
    throw study_ended(
        fmt::format("run {} is INVALID: {}", name, text_of(done.result.shortfalls.front())), 3);
  }
  auto seen = observe(done.result, name, objectives_);
  const stored::server_cpu_section& cpu = done.written.server_cpu;
  seen.cost = {
      done.written.server_cpu_ns_per_cycle,
      cpu.busiest_node_ns_per_cycle,
      cpu.cycles_per_s,
      cpu.connections,
      cpu.nodes,
      cpu.core_wait_share > 1 - run::saturated_cpu_share || run::fills_machine(done.result.self),
      report::server_cpu_text(done.written)};
  if (pacer != nullptr) return seen;
  runner_.log(fmt::format("{}: {}/s granted{}", title, report::rate_text(seen.granted_per_s),
                          percentile_text(seen.quantiles.front())));
  return seen;
}

}  // namespace lockmark::cli
