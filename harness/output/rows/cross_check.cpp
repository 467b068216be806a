#include "harness/output/rows/cross_check.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/noise_thresholds.hpp"

namespace lockmark::report {
namespace {

// Two rates that are closer than this may differ by chance.
constexpr double least_plausible_peak = 0.9;

void share_exclusion(const row& from, row& to) {
  using verdicts::lock_state;
  if (to.writes() || lock_state_of(to.obligations) != lock_state::not_tested) return;
  if (lock_state_of(from.obligations) != lock_state::held || from.untested) return;
  to.obligations.add(from.obligations.only({verdicts::kind::exclusion}));
}

void check_peak(const row& one_client, row& peak) {
  if (one_client.scenario != latency_scenario || peak.scenario != peak_scenario) return;
  const double alone = one_client["tps"].value.value_or(0);
  if (!one_client.valid || !peak.valid) return;
  if (peak["tps"].value.value_or(0) >= least_plausible_peak * alone) return;
  const message why = msg<"peak_below_one_client">(
      name_with_options(peak), arg::rate(peak["tps"].value.value_or(0)), arg::rate(alone));
  peak.mark_low_peak(why);
  peak.obligations.refute(verdicts::kind::advisory, why);
}

// Whether the row is clearly behind the best of its scenario, and could have been clearly ahead.
bool noise_may_hide_winner(const row& r, const figure& f, const std::vector<row>& rows) {
  constexpr double clearly = noise::marked_tail_gain;
  double lead = 1;
  for (const row& other : rows) {
    if (other.scenario != r.scenario || other.sweep != r.sweep || !other.valid ||
        other[f.name].censored)
      continue;
    lead = std::max(lead, r[f.name].value.value_or(0) / other[f.name].value.value_or(HUGE_VAL));
  }
  return !r[f.name].censored && lead > clearly && r.affected.gain(f) > clearly * lead;
}

// Only a value that the table shows can give it a reservation.
void review_noise(row& r, const std::vector<row>& rows, bool is_overview) {
  using verdicts::kind;
  if (!r.valid || !r.bound || has_finding(r.reasons, finding_type::runs_left_out)) return;
  const auto shows = [&](std::string_view scenario) {
    return !is_overview || r.scenario == scenario;
  };
  const auto gain = [&r](const char* metric) { return r.affected.gain(known_figure(metric)); };
  const bool shows_tail = !is_overview || (!shows(peak_scenario) && !shows(latency_scenario));
  const bool matters =
      (shows(peak_scenario) && gain("tps") > noise::reserved_tps_gain) ||
      ((shows(latency_scenario) || shows_tail) && gain("p50") > noise::reserved_median_gain) ||
      (shows_tail && noise_may_hide_winner(r, known_figure(r.headline("p99")), rows));
  if (matters) {
    return r.obligations.refute(kind::full_speed, r.affected.is_own_limit
                                                      ? msg<"verdict_own_limit">()
                                                      : msg<"verdict_busy_host">());
  }
  r.obligations = r.obligations.where([](const auto& o) { return o.of != kind::full_speed; });
  r.obligations.prove(kind::full_speed, std::max<std::uint64_t>(1, r.samples()));
}

}  // namespace

void cross_check(std::vector<row>& rows, bool is_overview) {
  for (row& r : rows) review_noise(r, rows, is_overview);
  std::map<std::tuple<std::string, std::string, std::string, std::string>, std::vector<row*>> locks;
  for (row& r : rows)
    locks[{r.lock, r.implementation.text(), r.client_source(), r.topology}].push_back(&r);
  for (const auto& [lock, its_rows] : locks) {
    const bool is_broken = std::ranges::any_of(
        its_rows, [](const row* r) { return r->failed() && !(*r)["recovery"].value; });
    for (row* r : its_rows) {
      r->is_of_broken_lock = is_broken;
      for (const row* other : its_rows) {
        if (other->sweep != r->sweep) continue;
        share_exclusion(*other, *r);
        check_peak(*other, *r);
      }
    }
  }
}

}  // namespace lockmark::report
