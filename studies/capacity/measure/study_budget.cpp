// Divides the time of a study among its runs.
//
// The calibration comes first, and its runs are shorter if the budget is small. The first search
// gets the rest, less what may be needed after it: a search without contention, the replay of a
// trace, one closing run and a test of the advice. Starting and ending a run take time too, which
// the calibration shows.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/model/deployment.hpp"

namespace lockmark::capacity {
namespace {

constexpr double shortest_usual_search_s = 20;
constexpr double server_search_share = 0.4;  // of the time that is left after the calibration
constexpr double usual_advice_s = 45;
// Besides its step, a run that tests the advice warms up and waits for its last reports.
constexpr double around_advice_step_s = 1;

bool may_need_server_search(const findings& f, double highest_per_s) {
  return f.wanted_per_s && keys_matter_at(f, std::min(*f.wanted_per_s, highest_per_s));
}

double usual_server_search_s(const settings& s) {
  return std::max(shortest_usual_search_s, to_seconds(s.budget) / 2);
}

// The time that the period of a trace takes at the wanted rate.
double replay_s(const findings& f) {
  if (!f.trace) return 0;
  const double period_s = f.trace->to_s - f.trace->from_s;
  return period_s * f.trace->rate_per_s / f.wanted_per_s.value_or(f.trace->rate_per_s);
}

}  // namespace

double study_time_s(const findings& f, const settings& s) {
  double all_s = to_seconds(s.budget);
  if (s.is_budget_total) return all_s;
  all_s += f.what.is_external ? 40 : 25;  // the calibration and the closing run
  if (may_need_server_search(f, HUGE_VAL)) all_s += usual_server_search_s(s) + 10 + usual_advice_s;
  // A replay that fails is repeated at a lower rate.
  if (f.trace) all_s += 2.2 * (f.trace->to_s - f.trace->from_s);
  return all_s;
}

double sweep_time_s(const settings& s) {
  if (!s.sweeps) return 0;
  const auto count = [](const auto& values) { return std::max<std::size_t>(1, values.size()); };
  const auto cells =
      static_cast<double>(s.clients.size() * count(s.keys) * count(s.holds) * s.repeats);
  // A contended cell also runs with random arrivals, and each run has a warm-up.
  return 2 * cells * (to_seconds(s.cell) + 2);
}

std::string time_text(double seconds) {
  const auto whole = std::llround(seconds);
  if (whole < 120) return fmt::format("{} s", whole);
  return whole % 60 == 0 ? fmt::format("{} min", whole / 60)
                         : fmt::format("{} min {} s", whole / 60, whole % 60);
}

double study::left_s() const {
  return total_s_ - (settings_.elapsed_s ? settings_.elapsed_s() : 0);
}

bool study::has_time_for(const config::job& job) const {
  return to_seconds(job.warmup + job.stop_duration) + run_overhead_s_ <= left_s();
}

bool study::has_time_to_calibrate() const {
  constexpr double least_share_left = 0.55;
  return left_s() - run_overhead_s_ >= least_share_left * total_s_;
}

duration study::calibration_length() const {
  constexpr double share_of_budget = 1.0 / 40;
  constexpr double fewest_holds = 20;
  const double length_s =
      std::max({0.5, share_of_budget * total_s_, fewest_holds * found_.demand.mean_hold_s});
  return std::min<duration>(settings_.cell / 2,
                            std::chrono::milliseconds{std::llround(1e3 * length_s)});
}

// The confirmation alone should collect enough attempts for the percentiles.
double study::choose_search_time() {
  constexpr double budget_per_confirmation = 5;
  const double rate = std::max(1e-9, crowded_.granted_per_s);
  const double needed_s = budget_per_confirmation * attempts_needed() / rate;
  double usual_s = to_seconds(settings_.budget);
  const double allowed_s = std::max(usual_s, to_seconds(settings_.longest_budget));
  // If the keys have already decided the answer, time is better spent on the server's search.
  if (find_overload(found_.demand, found_.wanted_per_s.value_or(0))) {
    constexpr double plenty = 30;
    const double plenty_s =
        plenty * attempts_needed() / key_limit_per_s(found_.demand, overhead_of(found_));
    usual_s = std::min(usual_s, std::max({shortest_usual_search_s, 0.6 * usual_s, plenty_s}));
    if (needed_s > allowed_s) return usual_s;
  }
  if (crowded_.granted_per_s <= 0) {
    throw usage_error(
        "one client got the lock, but {} clients together got none (run {}); see that run's "
        "errors, and try fewer --clients or a longer warmup",
        job_.clients_in_all(), crowded_.run);
  }
  if (needed_s > allowed_s) {
    const auto most = std::ranges::max_element(settings_.objectives, {}, &objective::quantile);
    throw usage_error(
        "--slo {}: too few samples. The objective needs {:.0f} attempts in a step, but the lock "
        "completes only about {:.3g}/s. Use --budget {:.0f}m or more, or choose a lower percentile",
        print_objective(*most), attempts_needed(), rate, std::ceil(1.3 * needed_s / 60));
  }
  if (const double extra_s = needed_s - to_seconds(settings_.budget); extra_s > 0) {
    total_s_ += extra_s;
    say(fmt::format("This lock needs {} more to complete enough attempts.", time_text(extra_s)));
  }
  return std::max(usual_s, needed_s);
}

// `may_miss_wanted`: the wanted rate has not been met so far.
double study::time_after_first_search(bool may_miss_wanted) const {
  constexpr double most_replaying = 0.6;
  constexpr double replay_with_pauses = 1.2;
  double kept_s = to_seconds(calibration_length()) + 0.5 + run_overhead_s_;  // the closing run
  if (found_.what.renewable && total_s_ >= 60) kept_s += 1.5;
  const double shared_s = std::max(0.0, left_after_calibration_s_ - kept_s);
  const double replaying_s =
      found_.trace ? std::min(most_replaying * shared_s,
                              (replay_with_pauses * replay_s(found_)) + run_overhead_s_ + 1)
                   : 0;
  if (may_miss_wanted && may_need_server_search(found_, crowded_.granted_per_s)) {
    kept_s += std::min(server_search_share * (shared_s - replaying_s),
                       usual_server_search_s(settings_) + 10);
  }
  return kept_s + replaying_s + (may_miss_wanted ? time_for_advice() : 0);
}

// All rounds together have enough attempts for the percentiles, unless that takes too long.
double study::advice_run_s(double rate_per_s) const {
  constexpr double shortest_s = 1.5, longest_s = 10, fewest_holds = 20;
  const double needed_s = attempts_needed() / rate_per_s / what_if::fewest_rounds;
  return std::clamp(std::max(needed_s, fewest_holds * found_.demand.mean_hold_s), shortest_s,
                    longest_s);
}

// The searches leave time for one run of each of two changes, if there may be any to test.
double study::time_for_advice() const {
  constexpr double most_of_budget = 0.2;
  const full_load& full = found_.search.saturated;
  const bool may_lack_clients = full.limit == run::resource::pool ||
                                (full.limit == run::resource::clients && full.clients_are_fixed) ||
                                full.has_shown(process_test::result::client_limits);
  if (!found_.wanted_per_s || (!may_lack_clients && !may_need_server_search(found_, HUGE_VAL)))
    return 0;
  if (!settings_.is_budget_total)
    return may_need_server_search(found_, HUGE_VAL) ? usual_advice_s : 0;
  const double run_s = advice_run_s(*found_.wanted_per_s) + around_advice_step_s + run_overhead_s_;
  return std::min(most_of_budget * total_s_, (may_lack_clients ? 1.5 : 2.5) * run_s);
}

// The unchanged job is overloaded, so its runs also wait for their last attempts to time out.
study::advice_schedule study::advice_rounds(double rate_per_s, std::size_t changes) const {
  const double run_s = advice_run_s(rate_per_s) + around_advice_step_s + run_overhead_s_;
  const double round_s = static_cast<double>(changes) * run_s;
  const double compared_s = what_if::fewest_rounds * (round_s + run_s + found_.wait_s);
  if (compared_s <= left_s()) return {what_if::fewest_rounds, true};
  const auto fitting = static_cast<std::size_t>(std::max(0.0, left_s() / round_s));
  // Without --budget, the announced time is only an estimate.
  return {settings_.is_budget_total ? std::min(fitting, what_if::fewest_rounds)
                                    : what_if::fewest_rounds};
}

// The --budget that would leave `search_s` to a search which has just taken `searched_s`.
double study::budget_for_search(double search_s, double searched_s) const {
  search_s = std::max(search_s, 2 * shortest_usual_search_s);
  if (may_need_server_search(found_, crowded_.granted_per_s)) search_s /= 1 - server_search_share;
  const double other_runs_s = total_s_ - left_s() - searched_s + time_after_first_search(false);
  return search_s + (1.2 * std::max(0.0, other_runs_s));
}

double study::server_search_time() const {
  return settings_.is_budget_total ? total_s_ : usual_server_search_s(settings_);
}

}  // namespace lockmark::capacity
