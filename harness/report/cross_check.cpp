#include "harness/report/cross_check.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace lockmark::report {
namespace {

// Two rates that are closer than this may differ by chance.
constexpr double least_plausible_peak = 0.9;

void share_exclusion(const row& from, row& to) {
  using verdicts::lock_state;
  if (lock_state_of(to.obligations) != lock_state::not_tested) return;
  if (lock_state_of(from.obligations) != lock_state::held || from.untested) return;
  to.obligations.add(from.obligations.only({verdicts::kind::exclusion}));
}

void check_peak(const row& one_client, row& peak) {
  if (one_client.scenario != latency_scenario || peak.scenario != peak_scenario) return;
  const double alone = one_client["tps"].value.value_or(0);
  if (!one_client.valid || !peak.valid) return;
  if (peak["tps"].value.value_or(0) >= least_plausible_peak * alone) return;
  const figure& tps = known_figure("tps");
  const message why{
      "peak_below_one_client",
      {name_with_options(peak), cell_text(tps, peak["tps"]), cell_text(tps, one_client["tps"])}};
  peak.reasons.push_back(why);
  peak.obligations.refute(verdicts::kind::advisory, why);
  if (!peak.bound) peak.affected = {.median = false, .tail = false};
  peak.bound = peak.affected.throughput = true;
}

}  // namespace

void cross_check(std::vector<row>& rows) {
  std::map<std::tuple<std::string, std::string, std::string, std::string>, std::vector<row*>> locks;
  for (row& r : rows)
    locks[{r.lock, r.implementation, r.client_source(), r.topology}].push_back(&r);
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
