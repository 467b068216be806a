#include "studies/capacity/search/objective.hpp"

#include <fmt/core.h>

#include <cmath>

#include "harness/base/stats/confidence.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/output/rows/figures.hpp"

namespace lockmark::capacity {
namespace {

constexpr std::string_view what = "an objective such as p99<20ms or p99.9<1s";

}  // namespace

std::int64_t objective::attempts_needed() const {
  return stats::samples_needed(quantile);
}

std::expected<objective, config::problem> parse_objective(std::string_view text) {
  const auto less = text.find('<');
  if (less == std::string_view::npos) return config::expected(what, text);
  std::string name = config::folded(trimmed(text.substr(0, less), " "));
  if (const report::figure* const known = report::find_figure(name)) name = known->name;
  if (name.size() < 2 || name.front() != 'p') return config::expected(what, text);
  const auto percent = config::parse_number(name.substr(1));
  if (!percent || *percent <= 0 || *percent >= 100) {
    return config::expected(what, text, "does not name a percentile between 0 and 100");
  }
  const auto limit = config::parse_duration(trimmed(text.substr(less + 1), " "));
  if (!limit) return config::problem{fmt::format("{}: {}", text, limit.error().sentence)};
  if (limit->count() == 0) return config::expected(what, text, "has a time limit of zero");
  return objective{*percent / 100, limit->count()};
}

std::string quantile_name(double quantile) {
  return fmt::format("p{:g}", std::round(quantile * 1e8) / 1e6);
}

std::string print_objective(const objective& o) {
  return fmt::format("{}<{}", quantile_name(o.quantile),
                     config::print_duration(duration{o.limit_ns}));
}

}  // namespace lockmark::capacity
