#include "studies/capacity/measure/study.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/engine/run/demand.hpp"
#include "studies/capacity/answer/diagnosis.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/model/observed.hpp"
#include "studies/capacity/model/trace_bursts.hpp"

namespace lockmark::capacity {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t largest_backlog = 1'000'000;
// A search takes this long even if the budget is used up, because it would miss most stalls.
constexpr double shortest_search_s = 12;
constexpr double shortest_server_search_s = 5;

// A block that offered less than its rate proves nothing about that rate.
bool was_delivered(const std::vector<const probed*>& blocks) {
  double due = 0;
  double granted = 0;
  for (const probed* block : blocks) {
    due += block->what.rate_per_s * block->what.length_s;
    granted += block->granted_per_s * block->what.length_s;
  }
  return granted >= (0.95 * due) - (4 * std::sqrt(due));
}

// Keeps the observations of the blocks at the confirmed rate. There is one for each step.
void keep_confirmation(std::vector<observation> seen, bool is_trace, search_findings& search) {
  if (!search.conclusion) return;
  std::vector<const probed*> blocks;
  for (std::size_t i = 0; i < search.probes.size(); ++i) {
    const probed& step = search.probes[i];
    if (step.what.phase != search_phase::confirm ||
        step.what.rate_per_s != search.conclusion->confirmed_per_s) {
      continue;
    }
    blocks.push_back(&step);
    seen[i].run = search.run;
    search.confirming.push_back(std::move(seen[i]));
    if (step.mean_wait_s.value >= search.mean_wait_s.value) search.mean_wait_s = step.mean_wait_s;
  }
  if (is_trace || was_delivered(blocks)) return;
  search.conclusion->blames_host = true;
  search.withdraw_confirmation(search_ending::unsteady);
}

// Even the slowest steps of a search can be too fast for a key that is held for long.
void discount_floor_of_keys(const findings& f, search_findings& search) {
  if (&search != &f.search || !search.conclusion || !search.ended_as(search_ending::no_rate))
    return;
  double lowest_per_s = HUGE_VAL;
  for (const probed& step : search.probes)
    lowest_per_s = std::min(lowest_per_s, step.what.rate_per_s);
  const double key_limit = key_limit_per_s(f.demand, overhead_of(f));
  if (2 * lowest_per_s < key_limit || search.conclusion->floor.value > 0.5) return;
  constexpr double budget_per_confirmation = 5;
  search.conclusion->ending = search_ending::too_few_attempts;
  search.conclusion->needed_budget_s =
      budget_per_confirmation * static_cast<double>(search.conclusion->attempts_needed) / key_limit;
}

// One stall lowers the throughput of a short run, but not its median.
bool is_slower(const observation& later, const observation& first) {
  constexpr double clearly = 1.25;
  const stats::quantile_estimate& from = first.quantiles.back();
  const stats::quantile_estimate& to = later.quantiles.back();
  const bool has_slower_median =
      static_cast<double>(to.value.value_ns) >= 1.15 * static_cast<double>(from.value.value_ns);
  return clearly * later.granted_per_s < first.granted_per_s &&
         (has_slower_median || !from.supported || !to.supported);
}

// The time for repeating the search's first step at its end, with the pauses.
double closing_time_s(const probe& first) {
  constexpr double pause_s = 0.2;
  return closing_steps * (first.length_s + pause_s);
}

// Steps that show whether the wanted rate does as well at the end of a search as at its start.
std::vector<probe> closing_probes(const rate_search& search, const search_findings& of) {
  if (search.has_met_wanted() != true) return {};
  probe again = of.probes.front().what;
  again.phase = search_phase::refine;
  again.is_closing = true;
  std::vector<probe> steps(closing_steps, again);
  return steps;
}

std::string first_answer(const probed& last, bool has_met) {
  const std::string rate = per_second_text(last.what.rate_per_s);
  if (has_met) {
    return rate +
           " meets the objective so far. The rest of the search looks for the limit and for rare "
           "stalls.";
  }
  return fmt::format(
      "{} missed the objective{}. The rest of the search looks for the limit and its cause.", rate,
      last.harness_to_blame ? ", perhaps because of noise on this host" : "");
}

}  // namespace

study::study(findings& found, config::job job, settings s, runner run, listener grown)
    : settings_(std::move(s)),
      job_(std::move(job)),
      searched_(job_),
      run_(std::move(run)),
      grown_(std::move(grown)),
      found_(found),
      total_s_(study_time_s(found, settings_)) {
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
  j.rate = config::parse_rate(fmt::format("{:.3f}/s", rounded(rate_per_s))).value();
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
  const double before_s = left_s();
  observation seen = run_(job, title, pacer);
  if (seen.storage && (!found_.storage || seen.storage->grants > found_.storage->grants))
    found_.storage = seen.storage;
  if (pacer == nullptr) {
    run_overhead_s_ =
        std::max(0.0, before_s - left_s() - to_seconds(job.warmup + job.stop_duration));
  }
  return seen;
}

void study::say(const std::string& sentence) const {
  if (settings_.say) settings_.say(sentence);
}

void study::find_rate() {
  if (!measure_basics()) return;
  // Under an objective, busy keys allow far less than their throughput.
  constexpr double error_of_the_model = 3;
  double guess_per_s = crowded_.granted_per_s;
  if (found_.trace || !found_.demand.held_beyond_s.empty()) {
    const double by_keys = key_limit_per_s(found_.demand, overhead_of(found_));
    guess_per_s = std::clamp(error_of_the_model * by_keys, guess_per_s / 10, guess_per_s);
  }
  config::job job = searched_;
  job.clients = job_.clients;
  // A part of a trace says little about its rate, so a trace is checked by a replay instead.
  const search_limits limits{.budget_s = choose_search_time(),
                             .ceiling_per_s = std::min(key_ceiling_per_s(found_),
                                                       found_.rate_limit_per_s.value_or(HUGE_VAL)),
                             .wanted_per_s = found_.trace ? 0 : found_.wanted_per_s.value_or(0)};
  left_after_calibration_s_ = left_s();
  search(
      job, guess_per_s, limits, [this](bool may_miss) { return time_after_first_search(may_miss); },
      found_.search);
  look_for_instability();
  check_whole_trace(job);
  const std::optional<double> confirmed = found_.search.confirmed_per_s();
  if (found_.trace && !job.trace_file.empty() && confirmed && found_.wanted_per_s) {
    found_.unmeasured_burst =
        find_unmeasured_burst(*found_.trace, found_.objectives, *confirmed, *found_.wanted_per_s);
  }
  const auto& bound = found_.base->bound_per_s;
  if (bound && found_.search.confirmed_per_s() > bound->high) {
    found_.notes.push_back(
        fmt::format("The confirmed rate is above the theoretical limit of {}. Holds or "
                    "hand-offs were slower in the run used to calculate that limit (run {}), so "
                    "the speed of the machine or server varied.",
                    per_second_text(bound->value), bound->runs.front()));
  }
  compare_with_model();
  grown_(nullptr);
}

// A rate that the server sustained a minute ago says nothing about one that keeps getting slower.
void study::look_for_instability() {
  constexpr double holds_in_a_stall = 15;
  search_findings& search = found_.search;
  const double longest_hold_s =
      std::max(holds_in_a_stall * found_.demand.mean_hold_s, 2 * found_.demand.longest_hold_s);
  const auto limit_ns = std::ranges::min(settings_.objectives, {}, &objective::limit_ns).limit_ns;
  found_.stalls = find_stalls(search.probes,
                              std::max(longest_hold_s, 1.5 * static_cast<double>(limit_ns) / 1e9));
  if (found_.stalls && found_.stalls->period_s && search.confirmed_per_s()) {
    found_.notes.push_back(stalls_text(*found_.stalls));
  }
  if (const auto too_early = answer_from_warm_up(search); too_early && !found_.wanted_per_s) {
    found_.notes.push_back(too_early->reason + " " + too_early->fix);
  }
  const std::optional<rate_interval> limit = search.limit();
  found_.declines = find_decline(search.probes, settings_.objectives,
                                 limit ? std::optional(limit->estimate) : std::nullopt);
  if (found_.declines || find_missed_closing_step(search.probes) != nullptr) {
    search.withdraw_confirmation(search_ending::unsteady);
  }
  const std::optional<service_growth> growth = find_service_growth(search.probes);
  if (!growth || !found_.base || !search.conclusion) return;
  // Nothing counts as confirmed if the study is interrupted during this run.
  const search_conclusion c = *std::exchange(search.conclusion, std::nullopt);
  const observation again = run_without_contention("one key per client, again");
  const slowdown seen{.service = *growth,
                      .before_per_s = found_.base->server_per_s.value,
                      .after_per_s = again.granted_per_s,
                      .run = again.run,
                      .outlasts_run = is_slower(again, apart_)};
  search.conclusion = c;
  if (!seen.outlasts_run && !growth->is_steady) return;
  found_.slows_down = seen;
  search.withdraw_confirmation(search_ending::unsteady);
}

void study::find_server_rate() {
  constexpr std::uint64_t keys_without_contention = 1'000'000;
  const double wanted = found_.wanted_per_s.value_or(0);
  const bool is_hidden_by_keys =
      keys_may_limit(found_) || find_overload(found_.demand, wanted).has_value();
  if (wanted <= found_.search.confirmed_per_s().value_or(0) || !found_.base || !is_hidden_by_keys ||
      (!found_.trace && job_.keys.kind == config::key_choice::shape::uniform &&
       job_.keys.keys >= keys_without_contention)) {
    return;
  }
  const double least_s = to_seconds(calibration_length() + job_.warmup) + (2 * run_overhead_s_) +
                         shortest_server_search_s;
  if (left_s() < least_s) {
    found_.notes.emplace_back(
        "There was no time to measure the server without contention. Use a longer --budget.");
    return;
  }
  config::job job = job_;
  job.keys = {.kind = config::key_choice::shape::uniform, .keys = keys_without_contention};
  search_findings& to = found_.server_search.emplace();
  to.keys = config::print_key_choice(job.keys);
  const double enough_per_s = wanted * polling_cost_of(found_);
  const auto clients_for = [this](double per_s) {
    return run::clients_with_headroom(1.5 * per_s * cycle_s(found_));
  };
  // The throughput without holds and contention is a rough upper bound.
  const std::uint64_t most = clients_for(enough_per_s / operating_share);
  const std::uint64_t first = std::min(most, clients_for(2 * found_.base->server_per_s.value));
  const observation full = saturate(job, {.first = first, .most = most}, to.saturated);
  search(
      job, full.granted_per_s, {.budget_s = server_search_time(), .enough_per_s = enough_per_s},
      [this](bool) { return time_for_advice(); }, to);
  grown_(nullptr);
}

config::job study::search_job(const config::job& like, double rate_per_s, double length_s,
                              const search_findings& of) const {
  config::job job = open_job(like, rate_per_s, duration{std::llround(length_s * 1e9)});
  job.floor = 0s;
  // A full backlog would hide how long attempts wait.
  const auto waiting = static_cast<std::uint64_t>(of.saturated.per_s.value * to_seconds(job.wait));
  if (settings_.sizes_backlog)
    job.backlog = std::max(job.backlog, std::min(largest_backlog, waiting));
  return job;
}

// `limits.budget_s` is the most that the search can use. It gets less if less is left, which is
// known only once the run has started, because loading its rows can take long.
void study::search(const config::job& like, double guess_per_s, search_limits limits,
                   const std::function<double(bool)>& kept_s, search_findings& to) {
  const double most_s = limits.budget_s;
  const double least_s = &to == &found_.search ? shortest_search_s : shortest_server_search_s;
  const auto budget_s = [&](double spent_s, bool may_miss_wanted) {
    const double available_s = spent_s + left_s() - kept_s(may_miss_wanted) - run_overhead_s_;
    return std::min(most_s, std::max(least_s, available_s));
  };
  limits.budget_s = budget_s(0, true);
  if (left_s() < least_s + run_overhead_s_) {
    say(fmt::format("This takes longer than planned, because each run needs {} to start and end.",
                    time_text(run_overhead_s_)));
  }
  limits.step_s = to_seconds(settings_.probe);
  limits.longest_step_s = to_seconds(settings_.probe_at_most);
  limits.has_steady_arrivals = like.trace_file.empty();
  limits.expects_refusals = found_.demand.patience_s < found_.wait_s;
  rate_search search(settings_.objectives, guess_per_s, limits);
  const config::job job = search_job(like, guess_per_s, limits.budget_s, to);
  std::vector<observation> seen;
  std::optional<bool> has_met_wanted;
  const auto on_step = [&](probed step, observation o) {
    seen.push_back(std::move(o));
    to.probes.push_back(std::move(step));
    grown_(&to.probes.back());
    if (has_met_wanted == search.has_met_wanted()) return;
    has_met_wanted = search.has_met_wanted();
    say(first_answer(to.probes.back(), has_met_wanted == true));
    const bool may_miss = has_met_wanted != true;
    const double closing_s = may_miss ? 0 : closing_time_s(to.probes.front().what);
    search.set_budget(budget_s(search.spent_s(), may_miss) - closing_s);
  };
  stepper steps(search, settings_.objectives, job.longest_wait().count(), on_step,
                settings_.sample_host);
  steps.on_start([&] { search.set_budget(budget_s(0, true)); });
  steps.on_end([&] { return closing_probes(search, to); });
  const observation whole = run(job, found_.server_search ? "server search" : "search", &steps);
  to.run = whole.run;
  for (probed& step : to.probes) {
    step.runs = {whole.run};
    step.pool_was_used_up = whole.clients_all_busy && step.found.overloaded;
  }
  to.conclusion = search.conclusion();
  keep_confirmation(std::move(seen), !job.trace_file.empty(), to);
  discount_floor_of_keys(found_, to);
  if (double& needed_s = to.conclusion->needed_budget_s; needed_s > 0) {
    needed_s = budget_for_search(needed_s, search.spent_s());
  }
}

// One line for each step that passed.
void study::compare_with_model() {
  const auto keys = equal_keys(job_.keys, job_.clients_in_all());
  if (!keys || !found_.has_queue_model || found_.what.optimistic || found_.what.holders != 1 ||
      found_.trace || found_.demand.patience_s == 0 || job_.loop == config::loop_kind::open)
    return;
  for (const probed& p : found_.search.probes) {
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

// Renewals are measured with short leases, by clients that do not contend.
void study::plan() {
  if (!found_.base) return;
  std::optional<observation> renewing;
  if (found_.what.renewable && found_.search.confirmed_per_s()) {
    config::job j = job_without_contention();
    j.renew = true;
    j.lease = 600ms;
    j.hold = {config::distribution::shape::constant, 1s, {}, 0};
    j.stop_duration = std::max<duration>(j.stop_duration, 2s);
    if (has_time_for(j)) renewing = run(j, "renewing leases");
  }
  const observation* const renewals = renewing ? &*renewing : nullptr;
  for (lower_rate_plan& lower : found_.lower_rates)
    lower.plan = make_plan(asked_for(found_, lower.wanted_per_s), crowded_, renewals);
  found_.plan = make_plan(found_, crowded_, renewals);
  grown_(nullptr);
}

}  // namespace lockmark::capacity
