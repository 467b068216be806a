#include "studies/capacity/measure/study.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>

#include "harness/base/errors.hpp"
#include "harness/run/client_demand.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/model/observed.hpp"
#include "studies/capacity/model/trace_bursts.hpp"

namespace lockmark::capacity {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t largest_backlog = 1'000'000;
constexpr double shortest_budget_s = 20;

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
  search.confirming.clear();
  search.conclusion->confirmed_per_s.reset();
  search.conclusion->ending = search_ending::unsteady;
  search.conclusion->blames_host = true;
}

// Whether the steps that the host did not disturb had stalls, or late attempts near this rate, that
// come anywhere near the allowed share.
bool may_fail_at(double rate_per_s, const search_findings& search) {
  constexpr double safe_part = 0.25;
  const std::size_t objectives =
      search.probes.empty() ? 0 : search.probes[0].found.objectives.size();
  for (std::size_t i = 0; i < objectives; ++i) {
    double stalled_beyond_s = 0;
    double late_beyond = 0;
    for (const probed& step : search.probes) {
      if (step.found.disturbed) continue;
      const probe_result::against& o = step.found.objectives[i];
      const auto attempts = static_cast<double>(o.late.attempts);
      stalled_beyond_s += std::reduce(o.stalls_s.begin(), o.stalls_s.end()) -
                          (safe_part * o.allowed * attempts / step.what.rate_per_s);
      if (step.what.rate_per_s <= 1.5 * rate_per_s)
        late_beyond += attempts * (o.late.share - o.allowed);
    }
    if (stalled_beyond_s > 0 || late_beyond > 0) return true;
  }
  return false;
}

// Even the slowest steps of a search can be too fast for a key that is held for long.
void discount_floor_of_keys(const findings& f, search_findings& search) {
  if (!search.conclusion || !search.ended_as(search_ending::no_rate)) return;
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

}  // namespace

study::study(findings& found, config::job job, settings s, runner run, listener grown)
    : settings_(std::move(s)),
      job_(std::move(job)),
      searched_(job_),
      run_(std::move(run)),
      grown_(std::move(grown)),
      found_(found) {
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
  double usual_s = to_seconds(settings_.budget);
  const double allowed_s = std::max(usual_s, to_seconds(settings_.longest_budget));
  // If the keys have already decided the answer, time is better spent on the server's search.
  if (find_overload(found_.demand, found_.wanted_per_s.value_or(0))) {
    constexpr double plenty = 30;
    const double plenty_s =
        plenty * attempts_needed() / key_limit_per_s(found_.demand, overhead_of(found_));
    usual_s = std::min(usual_s, std::max({shortest_budget_s, 0.6 * usual_s, plenty_s}));
    if (needed_s > allowed_s) return usual_s;
  }
  if (needed_s <= allowed_s) return std::max(usual_s, needed_s);
  const auto most = std::ranges::max_element(settings_.objectives, {}, &objective::quantile);
  throw usage_error(
      "--slo {}: too few samples. The objective needs {:.0f} attempts in a step, but the lock "
      "completes only about {:.3g}/s. Use --budget {:.0f}m or more, or choose a lower percentile",
      print_objective(*most), attempts_needed(), rate, std::ceil(1.1 * needed_s / 60));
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
  search(job, guess_per_s, {.budget_s = budget_s(), .ceiling_per_s = key_ceiling_per_s(found_)},
         found_.search);
  discount_floor_of_keys(found_, found_.search);
  confirm_wanted_rate(job, guess_per_s);
  check_whole_trace(job);
  const std::optional<double> confirmed = found_.search.confirmed_per_s();
  if (found_.trace && !job.trace_file.empty() && confirmed && found_.wanted_per_s) {
    found_.unmeasured_burst =
        find_unmeasured_burst(*found_.trace, found_.objectives, *confirmed, *found_.wanted_per_s);
  }
  const auto& bound = found_.base->bound_per_s;
  if (bound && found_.search.confirmed_per_s() > bound->high) {
    found_.notes.push_back(
        fmt::format("The confirmed rate is above the theoretical limit of {:.4g}/s. Holds or "
                    "hand-offs were slower in the run used to calculate that limit (run {}), so "
                    "the speed of the machine or server varied.",
                    bound->value, bound->runs.front()));
  }
  compare_with_model();
  grown_(nullptr);
}

// A failed confirmation near the limit says nothing about a much lower wanted rate. Stalls that
// might break the objective at any rate get no second chance, because a short search can miss them.
void study::confirm_wanted_rate(const config::job& like, double guess_per_s) {
  search_findings& first = found_.search;
  if (!found_.wanted_per_s || !first.conclusion || first.confirmed_per_s()) return;
  search_conclusion& c = *first.conclusion;
  const bool had_enough_attempts =
      static_cast<double>(c.confirmation_attempts) >= attempts_needed();
  if (c.ending == search_ending::no_rate ||
      (c.ending != search_ending::unsteady && !had_enough_attempts))
    return;
  const double wanted = *found_.wanted_per_s;
  if (2 * wanted > (c.limit ? c.limit->estimate : guess_per_s) || may_fail_at(wanted, first))
    return;
  search_findings second;
  second.saturated = first.saturated;
  search(like, std::min(guess_per_s, 4 * wanted),
         {.budget_s = to_seconds(settings_.budget),
          .enough_per_s = wanted,
          .ceiling_per_s = key_ceiling_per_s(found_)},
         second);
  std::ranges::move(second.probes, std::back_inserter(first.probes));
  if (second.confirmed_per_s() < wanted) return;
  c.ending = search_ending::confirmed;
  c.confirmed_per_s = second.confirmed_per_s();
  c.needed_budget_s = 0;
  first.run = second.run;
  first.confirming = std::move(second.confirming);
  first.mean_wait_s = second.mean_wait_s;
  found_.notes.emplace_back(
      "The confirmation near the limit failed, so only the wanted rate was confirmed.");
}

void study::find_server_rate() {
  constexpr std::uint64_t keys_without_contention = 1'000'000;
  constexpr double share_of_budget = 0.5;
  const double wanted = found_.wanted_per_s.value_or(0);
  const bool is_hidden_by_keys =
      keys_may_limit(found_) || find_overload(found_.demand, wanted).has_value();
  if (wanted <= found_.search.confirmed_per_s().value_or(0) || !found_.base || !is_hidden_by_keys ||
      (!found_.trace && job_.keys.kind == config::key_choice::shape::uniform &&
       job_.keys.keys >= keys_without_contention)) {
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
  const double budget = std::max(shortest_budget_s, share_of_budget * to_seconds(settings_.budget));
  search(job, full.granted_per_s, {.budget_s = budget, .enough_per_s = enough_per_s}, to);
  grown_(nullptr);
}

config::job study::search_job(const config::job& like, double rate_per_s, double length_s,
                              const search_findings& of) const {
  config::job job = open_job(like, rate_per_s, duration{std::llround(length_s * 1e9)});
  job.floor = 0s;
  // A full backlog would hide how long attempts wait.
  const auto waiting = static_cast<std::uint64_t>(of.saturated.per_s.value * to_seconds(job.wait));
  job.backlog = std::max(job.backlog, std::min(largest_backlog, waiting));
  return job;
}

void study::search(const config::job& like, double guess_per_s, search_limits limits,
                   search_findings& to) {
  limits.step_s = to_seconds(settings_.probe);
  limits.longest_step_s = to_seconds(settings_.probe_at_most);
  limits.has_steady_arrivals = like.trace_file.empty();
  rate_search search(settings_.objectives, guess_per_s, limits);
  const config::job job = search_job(like, guess_per_s, limits.budget_s, to);
  std::vector<observation> seen;
  const auto on_step = [&](probed step, observation o) {
    seen.push_back(std::move(o));
    to.probes.push_back(std::move(step));
    grown_(&to.probes.back());
  };
  stepper steps(search, settings_.objectives, job.wait.count(), on_step, settings_.sample_host);
  const observation whole = run(job, found_.server_search ? "server search" : "search", &steps);
  to.run = whole.run;
  for (probed& step : to.probes) {
    step.runs = {whole.run};
    step.pool_was_used_up = whole.clients_all_busy && step.found.overloaded;
  }
  to.conclusion = search.conclusion();
  keep_confirmation(std::move(seen), !job.trace_file.empty(), to);
}

// One line for each step that passed.
void study::compare_with_model() {
  const auto keys = equal_keys(job_.keys, job_.clients_in_all());
  if (!keys || found_.what.optimistic || found_.what.holders != 1 || found_.trace ||
      job_.loop == config::loop_kind::open)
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
    config::job j = calibration_job();
    j.keys = {config::key_choice::shape::own};
    j.clients = searched_.clients;
    j.renew = true;
    j.lease = 600ms;
    j.hold = {config::distribution::shape::constant, 1s, {}, 0};
    renewing = run(j, "renewing leases");
  }
  found_.plan = make_plan(found_, crowded_, renewing ? &*renewing : nullptr);
  grown_(nullptr);
}

}  // namespace lockmark::capacity
