#include "harness/capacity/study.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/capacity/observed.hpp"
#include "harness/capacity/stepper.hpp"
#include "harness/config/redaction.hpp"

namespace lockmark::capacity {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t largest_backlog = 1'000'000;

double seconds_in(duration d) {
  return std::chrono::duration<double>(d).count();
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
  for (const objective& o : s.objectives) {
    if (o.limit_ns < job.wait.count()) continue;
    throw usage_error(
        "--slo {}: attempts time out after {}, so this objective cannot be checked; use --set "
        "wait=TIME with a time longer than {}",
        print_objective(o), config::print_duration(job.wait),
        config::print_duration(duration{o.limit_ns}));
  }
}

study::study(subject what, config::job job, settings s, runner run, listener grown)
    : settings_(std::move(s)),
      job_(std::move(job)),
      searched_(job_),
      run_(std::move(run)),
      grown_(std::move(grown)) {
  found_.what = std::move(what);
  found_.objectives = settings_.objectives;
  found_.job = config::print_job(config::redacted(job_));
  job_.stages.clear();
  searched_.stages.clear();
}

config::job study::closed_job() const {
  config::job j = job_;
  j.loop = config::loop_kind::closed;
  j.rate.reset();
  j.think = {};
  j.cycles = 0;
  j.stop_owner_changes = 0;
  j.stop_samples = 0;
  j.stop_duration = settings_.cell;
  j.stop_at_most = std::max<duration>(settings_.cell, j.stop_at_most);
  return j;
}

config::job study::open_job(const config::job& like, double rate_per_s, duration length) const {
  config::job j = like;
  j.loop = job_.loop == config::loop_kind::open ? job_.loop : config::loop_kind::poisson;
  j.think = {};
  j.cycles = 0;
  j.rate = *config::parse_rate(fmt::format("{:.3f}/s", rounded(rate_per_s)));
  j.stop_samples = 0;
  j.stop_duration = length;
  j.stop_at_most = std::max(length, j.stop_at_most);
  return j;
}

double study::attempts_needed() const {
  std::int64_t most = 0;
  for (const objective& o : settings_.objectives) most = std::max(most, o.attempts_needed());
  return static_cast<double>(most);
}

// No two runs share a seed, because a run with the same arrivals is not independent evidence.
observation study::run(config::job job, const std::string& title, run::pacer* pacer) {
  job.seed = job_.seed + made_++;
  return run_(job, title, pacer);
}

// The confirmation alone should collect enough attempts for the percentiles.
double study::budget_s() const {
  constexpr double budget_per_confirmation = 5;
  const double rate = std::max(1e-9, found_.base->crowded_per_s.value);
  const double needed_s = budget_per_confirmation * attempts_needed() / rate;
  const double usual_s = seconds_in(settings_.budget);
  const double allowed_s = std::max(usual_s, seconds_in(settings_.longest_budget));
  if (needed_s <= allowed_s) return std::max(usual_s, needed_s);
  const auto most = std::ranges::max_element(settings_.objectives, {}, &objective::quantile);
  throw usage_error(
      "--slo {}: too few samples. The objective needs {:.0f} attempts in a step, but the lock "
      "completes only about {:.3g}/s. Use --budget {:.0f}m or more, or choose a lower percentile",
      print_objective(*most), attempts_needed(), rate, std::ceil(1.1 * needed_s / 60));
}

void study::find_rate() {
  measure_basics();
  search();
}

void study::search() {
  const double guess = found_.base->crowded_per_s.value;
  rate_search search(settings_.objectives, guess,
                     {.budget_s = budget_s(),
                      .step_s = seconds_in(settings_.probe),
                      .longest_step_s = seconds_in(settings_.probe_at_most)});
  config::job job = open_job(searched_, guess, settings_.budget);
  job.instances = job_.instances;
  job.clients = job_.clients;
  job.floor = 0s;
  // A full backlog would hide how long attempts wait.
  job.backlog =
      std::max(job.backlog,
               std::min(largest_backlog, static_cast<std::uint64_t>(guess * seconds_in(job.wait))));
  stepper steps(search, settings_.objectives, job.wait.count(),
                [this](probed step, observation seen) {
                  if (step.what.phase == search_phase::confirm) confirming_ = {std::move(seen)};
                  found_.probes.push_back(std::move(step));
                  grown_(found_);
                });
  const observation whole = run(job, "search", &steps);
  for (probed& step : found_.probes) {
    step.runs = {whole.run};
    step.pool_was_used_up = whole.clients_all_busy && step.found.overloaded;
  }
  for (observation& o : confirming_) {
    o.run = whole.run;
    o.commands_per_grant = whole.commands_per_grant;
    o.counted_by_server = whole.counted_by_server;
  }
  conclude(search);
}

void study::conclude(const rate_search& search) {
  const probed& last = found_.probes.back();
  const search_conclusion end = search.conclusion();
  if (!end.confirmed_per_s) {
    grown_(found_);
    throw usage_error(
        "--slo {}: the objective could not be confirmed at any rate down to {:.4g}/s (run {}){}",
        joined(settings_.objectives, print_objective), last.what.rate_per_s, last.runs.back(),
        last.harness_to_blame ? "; the load generator lagged, so use a less busy machine"
                              : "; try a higher latency limit or a longer --budget");
  }
  const double confirmed = *end.confirmed_per_s;
  const auto rate = std::optional{end.limit.value_or(rate_interval{confirmed, confirmed, confirmed})};
  found_.rate = figure{confirmed, rate->low, rate->high, last.runs};
  found_.estimate_per_s = rate->estimate;
  found_.nothing_failed = !end.limit;
  const auto missed =
      std::ranges::count_if(found_.probes, [](const probed& p) { return !lies_within(p.found); });
  const auto lagged = std::ranges::count(found_.probes, true, &probed::harness_to_blame);
  const bool near_saturation = rate->high > 0.7 * found_.base->crowded_per_s.value;
  found_.limited_by_harness = 2 * lagged > missed;
  found_.generator_saturated = generator_saturates_ && near_saturation;
  const auto& bound = found_.base->bound_per_s;
  if (bound && rate->low > bound->high) {
    found_.notes.push_back(
        fmt::format("The confirmed rate is above the theoretical limit of {:.4g}/s. Holds or "
                    "hand-offs were slower in the run used to calculate that limit (run {}), so "
                    "the speed of the machine or server varied.",
                    bound->value, bound->runs.front()));
  }
  compare_with_model();
  grown_(found_);
}

// One line for each step that passed.
void study::compare_with_model() {
  const auto keys = equal_keys(job_.keys, job_.clients_in_all());
  if (!keys || found_.what.optimistic || found_.trace || job_.loop == config::loop_kind::open)
    return;
  for (const probed& p : found_.probes) {
    if (p.verdict != outcome::passes) continue;
    if (const auto c = compare(p, *keys)) found_.model.push_back(*c);
  }
  std::ranges::stable_sort(found_.model, {}, &comparison::rate_per_s);
}

std::optional<comparison> study::compare(const probed& p, double keys) const {
  const service_time service{found_.base->service.value, found_.base->second_moment_s2};
  auto c =
      predict_beside(service, found_.base->lone_wait.value, p.granted_per_s / keys, p.quantiles);
  if (!c) return std::nullopt;
  c->rate_per_s = p.what.rate_per_s;
  c->measured_mean_s = p.mean_wait_s;
  c->run = p.runs.back();
  return c;
}

// Leases so short that they are renewed many times, by clients that do not contend.
void study::plan() {
  if (!found_.rate || !found_.base) return;
  std::optional<observation> renewing;
  if (found_.what.renewable) {
    config::job j = calibration_job();
    j.keys = {config::key_choice::shape::own};
    j.renew = true;
    j.lease = 600ms;
    j.hold = {config::distribution::shape::constant, 1s, {}, 0};
    renewing = run(j, "renewing leases");
  }
  const double wanted = settings_.wanted_per_s.value_or(operating_share * found_.rate->value);
  found_.plan = make_plan(found_, confirming_, renewing ? &*renewing : nullptr, wanted);
  grown_(found_);
}

}  // namespace lockmark::capacity
