// The part of a study that needs no server: its checks, and the demand on the keys.
#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/trace/spool.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

using namespace std::chrono_literals;

// The minute with the most requests need not be the one with the busiest key.
std::optional<key_period> find_hottest_period(config::job job, const findings& f,
                                              const replayed_trace& trace) {
  if (trace.is_users_period || f.what.optimistic) return std::nullopt;
  const duration moment =
      hottest_moment(trace.spool, trace.summary.rows, run::arrival_load_of(job, 1).hold_s);
  if (moment - 5s >= job.trace_from && moment + 5s <= job.trace_to) return std::nullopt;
  trace::spool_reader reader(trace.spool);
  const trace::row_range replayed = reader.range(job.trace_from, job.trace_to);
  if (replayed.rows == trace.summary.rows) return std::nullopt;
  job.trace_from =
      std::max<duration>(0s, std::min<duration>(moment - 30s, trace.summary.span - 60s));
  job.trace_to = job.trace_from + 60s;
  const trace::row_range range = reader.range(job.trace_from, job.trace_to);
  if (range.rows == 0) return std::nullopt;
  return key_period{
      .when = {.from_s = to_seconds(range.start), .to_s = to_seconds(range.start + range.length)},
      .relative_rate = range.per_second() / replayed.per_second(),
      .demand = demand_of_trace(job, trace.spool, trace.summary, f.what.holders, f.objectives)};
}

}  // namespace

void check_study(const config::job& job, const std::string& name, const settings& s) {
  if (s.objectives.empty()) {
    throw usage_error("--slo: an objective is required, such as --slo 'p99<20ms'");
  }
  if (!job.faults.empty()) {
    throw usage_error("job {}: a capacity search cannot inject faults; remove them from the job",
                      name);
  }
  if (job.stock > 0)
    throw usage_error(
        "resource.stock: a capacity search would sell out; use an unlimited stock (0)");
  if (s.sweeps && (job.has_steps() || !job.operations.empty())) {
    throw usage_error(
        "job {}: this sweep needs one key and one hold time for each request; use lockmark table "
        "with --sweep",
        name);
  }
  for (const auto& [key, is_set] :
       {std::pair{"work", job.work != work_pool::none}, std::pair{"load.burst", job.burst > 0}}) {
    if (!is_set) continue;
    throw usage_error(
        "job {}: a capacity search cannot model {}; to test chosen loads instead, use lockmark "
        "table "
        "with --sweep {} and --require",
        name, key,
        job.burst > 0 ? "load.burst=100,1000"
        : job.rate    ? "load.rate=100/s,200/s"
                      : "load.clients=4,16");
  }
  for (const objective& o : s.objectives) {
    if (o.limit_ns < job.shortest_wait().count()) continue;
    throw usage_error(
        "--slo {}: attempts time out after {}, so this objective cannot be checked; use --set "
        "wait=TIME with a time longer than {}",
        print_objective(o), config::print_duration(job.shortest_wait()),
        config::print_duration(duration{o.limit_ns}));
  }
}

findings first_findings(subject what, const config::job& job, const settings& s,
                        std::optional<replayed_trace> trace) {
  findings f;
  f.what = std::move(what);
  f.objectives = s.objectives;
  f.wanted_per_s = s.wanted_per_s;
  for (const double per_s : s.lower_per_s) f.lower_rates.push_back({per_s});
  f.is_required = s.is_required;
  f.pause_s = to_seconds(s.pause);
  f.wait_s = to_seconds(job.longest_wait());
  f.lone_wait_s = to_seconds(job.rtt + (job.rtt_jitter / 2));
  f.least_handoff_s = to_seconds(job.rtt);
  f.job = config::print_job(config::redacted(job));
  f.search.keys = trace ? "trace" : config::print_key_choice(job.keys);
  if (trace) {
    f.demand = demand_of_trace(job, trace->spool, trace->summary, f.what.holders, s.objectives);
    f.hottest_period = find_hottest_period(job, f, *trace);
    f.wanted_per_s = s.wanted_per_s.value_or(trace->rate_per_s);
  } else {
    f.demand = demand_of(job, f.what.holders, s.objectives);
  }
  f.writes = job.writes();
  f.has_queue_model =
      !job.has_steps() && job.operations.empty() && !(f.writes && f.what.optimistic);
  if (!f.has_queue_model) {
    f.demand.groups.clear();
    f.demand.held_beyond_s.clear();
    f.demand.longest_hold_s =
        std::max(f.demand.longest_hold_s, run::load_behind_long_holds(job).hold_s / 2);
  }
  const bool tries_once = f.what.polls && (job.retry.kind == config::retry_policy::shape::none ||
                                           job.max_retries == 0U);
  f.demand.patience_s = tries_once ? 0 : f.wait_s;
  if (!tries_once && !f.what.is_external && !job.max_retries)
    f.demand.retry_s = to_seconds(std::max(job.retry.least, job.retry.greatest));
  if (f.hottest_period) {
    f.hottest_period->demand.patience_s = f.demand.patience_s;
    f.hottest_period->demand.retry_s = f.demand.retry_s;
  }
  f.trace = std::move(trace);
  f.workload = workload_text(job, f);
  return f;
}

}  // namespace lockmark::capacity
