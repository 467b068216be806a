// The short closed-loop runs that precede the rate search. They size the clients and give the
// search its first guess.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

constexpr double oversubscribed = 1.5;
constexpr std::uint64_t client_growth = 4;
constexpr std::uint64_t most_sized_clients = 4096;
constexpr double worthwhile_gain = 1.15;

// A closed loop cannot replay a trace. Equal keys that are each as busy as the trace's hottest key
// saturate at about the same rate.
void approximate_trace(config::job& job, const findings& f) {
  constexpr double most_keys = 100'000;
  const double keys = 1 / std::max(1 / most_keys, f.demand.hottest_share());
  job.keys = {.kind = config::key_choice::shape::uniform, .keys = static_cast<std::uint64_t>(keys)};
  if (f.demand.longest_hold_s > 0) {
    job.hold = {.first = duration{std::llround(1e9 * f.demand.mean_hold_s)}};
  }
  job.trace_file.clear();
  job.trace_spool.clear();
  job.trace_speed = 1;
  job.trace_from = {};
  job.trace_to = {};
}

// Some locks need a row for each key, and a million rows take longer to load than a calibration run
// takes. This keeps only as many of the rarely used keys as avoid contention among them.
config::key_choice with_fewer_keys(config::key_choice keys, std::uint64_t clients) {
  using shape = config::key_choice::shape;
  constexpr std::uint64_t keys_per_client = 100;
  if (keys.kind != shape::uniform && keys.kind != shape::hotspot) return keys;
  const std::uint64_t hot = keys.kind == shape::hotspot ? keys.hot_count() : 0;
  keys.keys = std::min(keys.keys, hot + (keys_per_client * clients));
  keys.hot_keys = static_cast<double>(hot) / static_cast<double>(keys.keys);
  return keys;
}

// Hand-offs include the pauses of polling clients and the lag of a busy load generator, so this
// takes a fast one. It is no longer than the slower call of a client without contention.
double least_handoff_s(const observation& crowded, const observation& lone, double lone_wait_s) {
  const double fast_s = static_cast<double>(crowded.transfer.value_at_quantile(0.1)) / 1e9;
  const double call_s = std::max(lone_wait_s, moments_of(lone.release).mean_s);
  constexpr double scheduling_noise_s = 0.001;
  return std::max(0.0, std::min(fast_s, call_s) - scheduling_noise_s);
}

// The mean over all attempts counts each failed one as the whole timeout, but a failed attempt
// does not keep a key busy.
bounds wait_of_granted(const observation& lone, duration timeout) {
  bounds wait = bound_mean_wait_s(lone.against, doubt_shown);
  if (lone.granted_share <= 0) return wait;
  const double failed_s = (1 - lone.granted_share) * to_seconds(timeout);
  for (double* seconds : {&wait.value, &wait.low, &wait.high}) {
    *seconds = std::max(0.0, *seconds - failed_s) / lone.granted_share;
  }
  return wait;
}

// A rate limit also refuses requests without contention, but far more of them under a higher load.
bool fails_at_any_rate(const observation& lone, const observation& many) {
  return lone.granted_share < 1 && many.granted_share < enough_granted &&
         many.granted_share > 0.8 * lone.granted_share;
}

// A client library may give up on a busy key long before the job's timeout. Refusals without
// contention have another cause. A release shows how long one request takes under that load.
void measure_patience(findings& f, const observation& crowded, const observation& apart) {
  if (!crowded.refused_after_s || apart.granted_share < 1) return;
  const double one_try_s = (2 * moments_of(crowded.release).mean_s) + (f.demand.mean_hold_s / 4);
  const double seen_s = *crowded.refused_after_s <= one_try_s ? 0 : *crowded.refused_after_s;
  f.demand.patience_s = std::min(f.demand.patience_s, seen_s);
  if (f.hottest_period) f.hottest_period->demand.patience_s = f.demand.patience_s;
}

// A rate limiter refills between the steps of a search, so short steps pass above its rate. Under a
// steady load, it refuses more the more it is asked, and grants the same rate to different loads.
std::optional<double> rate_limit_of(const observation& lone, const observation& apart,
                                    const observation& crowded) {
  constexpr double far_fewer = 0.7;
  constexpr double alike = 1.3;
  const auto [least, most] =
      std::minmax({apart.granted_per_s, std::max(lone.granted_per_s, crowded.granted_per_s)});
  // Only the server sees the retries of a library.
  const bool retries_inside =
      lone.commands_per_grant > 0 && apart.commands_per_grant > 3 * lone.commands_per_grant;
  const bool refuses_load =
      apart.granted_share_of_tries < far_fewer * lone.granted_share_of_tries || retries_inside;
  return refuses_load && most < alike * least ? std::optional(most) : std::nullopt;
}

// Counts this much time for the write as part of every hold.
void set_write_time(findings& f, double write_s) {
  const double more_s = write_s - std::exchange(f.write_s, write_s);
  const auto lengthen = [more_s](key_demand& demand) {
    const double variance =
        (demand.hold_second_moment - 1) * demand.mean_hold_s * demand.mean_hold_s;
    demand.mean_hold_s += more_s;
    if (demand.mean_hold_s > 0)
      demand.hold_second_moment = 1 + (variance / (demand.mean_hold_s * demand.mean_hold_s));
    if (demand.hold_sigma > 0) demand.hold_sigma = std::sqrt(std::log(demand.hold_second_moment));
    for (key_group& group : demand.groups) group.hold_s += more_s;
  };
  lengthen(f.demand);
  if (f.hottest_period) lengthen(f.hottest_period->demand);
  if (f.what.locks_rows) f.least_handoff_s = 0;  // the hand-off is the commit
}

bool more_clients_may_help(const observation& o) {
  return o.limit == run::resource::clients || o.limit == run::resource::server;
}

}  // namespace

config::job study::calibration_job() const {
  config::job job = closed_job();
  job.stop_duration = calibration_length();
  job.warmup = std::min<duration>(job.warmup, std::chrono::milliseconds{200});
  job.floor = {};
  return job;
}

observation study::run_at_full_load(const config::job& like, std::uint64_t clients) {
  config::job job = calibration_job();
  job.instances = like.instances;
  job.clients = clients;
  job.keys = with_fewer_keys(like.keys, job.clients_in_all());
  // Without a pause, a releasing client would often take the lock again at once.
  const auto all = static_cast<double>(job.clients_in_all());
  const double keys =
      found_.has_queue_model ? equal_keys(job.keys, job.clients_in_all()).value_or(all) : all;
  const double demand =
      oversubscribed * keys * lone_per_s_ * (found_.what.holders == 0 ? all : found_.what.holders);
  const duration pause{std::llround(1e9 * all / demand)};
  if (pause > std::chrono::microseconds{100})
    job.think = {.kind = config::distribution::shape::exponential, .first = pause};
  const std::string processes =
      job.instances == job_.instances ? "" : fmt::format(" in {} processes", job.instances);
  const std::string title = fmt::format("{} clients{}", job.clients_in_all(), processes);
  observation seen = run(job, title);
  if (seen.granted_per_s > 0) return seen;
  // Clients that connect on first use can spend all of a short run on that.
  job.warmup = std::max(job_.warmup, settings_.cell);
  return run(job, title + ", after a longer warm-up");
}

// An external client has a process for each instance, and each process may have a limit of its own,
// such as a pool or an interpreter lock. More processes then raise the throughput. So does a server
// that was still warming up, which is why a gain is checked by repeating the run `full`.
std::optional<process_test> study::try_more_processes(const config::job& like, observation& full) {
  using enum process_test::result;
  constexpr double clear_gain = 1.3;
  if (!found_.what.is_external || full.server_was_saturated || full.limit == run::resource::keys)
    return std::nullopt;
  process_test test{.shows = lacked_cores, .processes = like.instances};
  // This run decides between NO and UNKNOWN if the wanted rate is out of reach.
  const bool is_decisive = found_.wanted_per_s > operating_share * full.granted_per_s;
  if (!is_decisive && !has_time_to_calibrate()) return std::nullopt;
  config::job doubled = like;
  doubled.instances *= 2;
  try {
    const observation more = run_at_full_load(doubled, (like.clients + 1) / 2);
    test.doubled_per_s = more.granted_per_s;
    if (more.granted_per_s >= worthwhile_gain * full.granted_per_s) {
      observation again = run_at_full_load(like, like.clients);
      if (again.granted_per_s > full.granted_per_s) full = std::move(again);
    }
    const double gain = more.granted_per_s / full.granted_per_s;
    if (gain >= clear_gain) {
      test.shows = client_limits;
    } else if (!more.lacked_cores) {
      test.shows = gain < worthwhile_gain && gain > 1 / clear_gain ? server_limits : unclear;
    }
  } catch (const usage_error& refusal) {
    found_.notes.push_back(
        fmt::format("A run with {} processes was refused: {}.", doubled.instances, refusal.what()));
    return std::nullopt;
  }
  return test;
}

config::job study::job_without_contention() const {
  config::job job = calibration_job();
  job.clients = searched_.clients;
  job.keys = {.kind = config::key_choice::shape::own};
  job.hold = {};
  job.operations.clear();
  job.keys_per_attempt = 1;
  return job;
}

observation study::run_without_contention(const std::string& title) {
  return run(job_without_contention(), title);
}

// Runs all clients on the job's keys. Adds clients while that raises the throughput, or while
// random arrivals would often find all of them busy.
observation study::saturate(config::job& job, client_range range, full_load& to) {
  to.clients_are_fixed =
      !settings_.sizes_clients || job.keys.kind == config::key_choice::shape::own;
  const std::uint64_t most =
      std::max(job.clients, std::min(range.most, most_sized_clients) / job.instances);
  const auto try_with = [&](std::uint64_t clients) -> std::optional<observation> {
    try {
      return run_at_full_load(job, clients);
    } catch (const usage_error& refusal) {
      if (clients <= job.clients) throw;
      to.refused_clients = clients * job.instances;
      to.refusal = refusal.what();
      const auto* const limit = dynamic_cast<const too_many_clients*>(&refusal);
      to.refused_by_this_machine = limit != nullptr && limit->is_own_limit;
      return std::nullopt;
    }
  };
  std::uint64_t clients = std::clamp(range.first / job.instances, job.clients, most);
  if (to.clients_are_fixed) clients = job.clients;
  std::optional<observation> best = try_with(clients);
  while (!best) best = try_with(clients = std::max(job.clients, clients * 3 / 4));
  job.clients = clients;
  for (bool gained = !to.clients_are_fixed; gained;) {
    const bool lacks_headroom =
        best->granted_per_s * cycle_s(found_) > 0.4 * static_cast<double>(job.clients_in_all());
    clients = std::min(most, job.clients * client_growth);
    if (to.refused_clients > 0) clients = (job.clients + (to.refused_clients / job.instances)) / 2;
    // More clients that only queue would need a longer run.
    const double response_s = static_cast<double>(clients * job.instances) / best->granted_per_s;
    const bool is_worth_trying = more_clients_may_help(*best) && has_time_to_calibrate() &&
                                 2 * response_s < to_seconds(calibration_length());
    if ((!lacks_headroom && !is_worth_trying) || 4 * clients < 5 * job.clients) break;
    std::optional<observation> more = try_with(clients);
    if (!more) continue;
    gained = more->granted_per_s >= worthwhile_gain * best->granted_per_s;
    if (gained || lacks_headroom) job.clients = clients;
    // Only further clients can show that the present ones have used up a pool.
    if (more->limit == run::resource::pool)
      std::tie(best->limit, best->advice) = std::tie(more->limit, more->advice);
    if (gained) best = std::move(more);
  }
  to.more_processes = try_more_processes(job, *best);
  to.per_s = granted_figure(*best);
  to.limit = best->limit;
  to.advice = best->advice;
  to.cost = best->cost;
  found_.what.is_cluster = found_.what.is_cluster || best->cost.nodes > 1;
  to.starved_gain = best->starved_gain;
  to.server_was_saturated = best->server_was_saturated;
  to.clients = job.clients_in_all();
  to.instances = job.instances;
  to.pool_size = job.connections.pool_size;
  if (to.refused_clients > 0) {
    found_.notes.push_back(fmt::format("The search used {} clients, because more were refused: {}.",
                                       to.clients, to.refusal));
  }
  return std::move(*best);
}

// Returns false if a single client already misses an objective.
bool study::measure_basics() {
  if (found_.trace) approximate_trace(job_, found_);
  // This run comes first, because it also warms up the server.
  apart_ = run_without_contention("one key per client");

  config::job lone = calibration_job();
  lone.keys = with_fewer_keys(lone.keys, 1);
  lone.instances = 1;
  lone.clients = 1;
  lone.participants = 0;
  observation alone = run(lone, "one client");
  if (alone.granted_per_s <= 0 && apart_.granted_per_s > 0 && apart_.granted_share < 1) {
    // The lock ignores some requests, and one of them can fill a short run.
    lone.stop_duration = settings_.cell;
    lone.wait = std::min(lone.wait, calibration_length() / 2);
    alone = run(lone, "one client, with a shorter timeout");
  }
  found_.search.conclusion = find_hopeless(alone);
  if (found_.search.conclusion) {
    found_.search.run = alone.run;
    return false;
  }
  lone_per_s_ = alone.granted_per_s;
  if (fails_at_any_rate(alone, apart_)) {
    found_.search.always_failing_share = 1 - apart_.granted_share;
    found_.notes.push_back(
        fmt::format("Even without contention, {:.0f} % of the requests failed or were refused.",
                    100 * found_.search.always_failing_share));
  }
  const bounds wait = wait_of_granted(alone, lone.wait);
  found_.lone_wait_s = wait.value;
  if (found_.writes) set_write_time(found_, alone.write_s);
  crowded_ = saturate(job_, {}, found_.search.saturated);
  measure_patience(found_, crowded_, apart_);
  found_.rate_limit_per_s = rate_limit_of(alone, apart_, crowded_);
  if (!crowded_.transfer.empty()) {
    found_.least_handoff_s = least_handoff_s(crowded_, alone, wait.value);
  }

  if (found_.writes) {
    set_write_time(found_, std::min(alone.write_s, crowded_.write_s));
    found_.workload = workload_text(searched_, found_);
  }
  basics b = basics_of(crowded_, wait.value);
  b.lone_wait = figure_of(wait, alone.run);
  b.server_per_s = granted_figure(apart_);
  b.server_run_is_valid = apart_.valid && apart_.limit != run::resource::load_generator;
  b.own_commands = apart_.commands_per_grant;
  const auto keys = equal_keys(job_.keys, job_.clients_in_all());
  if (keys && found_.has_queue_model && b.service.value > 0 && !found_.what.optimistic &&
      found_.what.holders == 1) {
    b.bound_per_s = figure{.value = *keys / b.service.value,
                           .low = *keys / b.service.high,
                           .high = *keys / std::max(1e-9, b.service.low),
                           .runs = b.service.runs};
  }
  found_.base = b;
  grown_(nullptr);
  return true;
}

// Noise on the host can explain a late tail, but not a late median.
std::optional<search_conclusion> study::find_hopeless(const observation& lone) const {
  if (lone.granted_per_s <= 0) {
    throw usage_error(
        "a single client acquired no lock in {} (run {}); if the hold time is that long, raise "
        "--cell and --budget",
        config::print_duration(calibration_length()), lone.run);
  }
  // A client without pauses may have run into a rate limit, so the search has to decide.
  if (lone.granted_share <= 0.5) return std::nullopt;
  for (std::size_t i = 0; i < settings_.objectives.size(); ++i) {
    const objective& o = settings_.objectives[i];
    const stats::quantile_estimate& median = lone.quantiles.back();
    const bool median_is_late =
        o.quantile >= median.q && median.supported && median.interval.low.value_ns > o.limit_ns;
    if (!median_is_late) continue;
    double attempts = 0;
    double late = 0;
    for (const stretch& part : lone.against[i].parts) {
      attempts += static_cast<double>(part.attempts);
      late += static_cast<double>(part.late);
    }
    const double share = std::max(0.5, late / std::max(1.0, attempts));
    return search_conclusion{.ending = search_ending::no_rate,
                             .floor = {.value = share, .low = 0.5, .high = 1},
                             .floor_objective = i};
  }
  return std::nullopt;
}

}  // namespace lockmark::capacity
