#include "studies/gate/decision/counts.hpp"

#include <algorithm>
#include <cmath>

#include "harness/base/stats/median.hpp"

namespace lockmark::gate {
namespace {

// A keep-alive or a script upload is not a cost of each grant, but shows in a short block.
constexpr double stray_commands = 4;

bool exceeds(const metric& m, double baseline, const block& candidate, std::size_t index) {
  const double stray = candidate.grants > 0 ? std::min(0.25, stray_commands / candidate.grants) : 0;
  const double value = candidate.values[index] - stray;
  return value > 0 && exactly_worse(m, worsening(m, baseline, value));
}

}  // namespace

bool is_count_worse(const metric& m, std::size_t index, const samples& all) {
  const double worst_stored = all.is_paired ? 0 : std::ranges::max(values_of(all.baseline, index));
  for (std::size_t r = 0; r < all.candidate.size(); ++r) {
    for (std::size_t i = 0; i < all.candidate[r].size(); ++i) {
      const double against = all.is_paired ? all.baseline[r][i].values[index] : worst_stored;
      if (exceeds(m, against, all.candidate[r][i], index)) return true;
    }
  }
  return false;
}

double without_overhead(double per_grant, double grants, double clients) {
  constexpr double own_queries = 16;
  constexpr double setup_per_client = 4;
  constexpr double keep_alive_share = 0.01;
  constexpr double widest = 0.25;
  const double whole = std::round(per_grant);
  if (whole < 1 || grants < 1) return per_grant;
  const double above = keep_alive_share + (own_queries + setup_per_client * clients) / grants;
  const bool is_explained = per_grant - whole <= std::min(widest, above) &&
                            whole - per_grant <= std::min(widest, clients / grants);
  return is_explained ? whole : per_grant;
}

std::optional<double> steady_count(const std::vector<round_blocks>& side, std::size_t index,
                                   std::size_t least_blocks) {
  const std::vector<double> values = values_of(side, index);
  const double usual = stats::median(values);
  const auto equal = static_cast<std::size_t>(std::ranges::count(values, usual));
  const bool is_steady =
      usual == std::round(usual) && equal >= least_blocks && 4 * equal >= 3 * values.size();
  return is_steady ? std::optional(usual) : std::nullopt;
}

}  // namespace lockmark::gate
