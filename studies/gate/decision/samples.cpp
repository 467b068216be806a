#include "studies/gate/decision/samples.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/stats/median.hpp"

namespace lockmark::gate {
namespace {

// The median is only a bound if the true value of a doubtful pair could move it.
difference median_difference(const std::vector<difference>& all) {
  constexpr double far = std::numeric_limits<double>::max() / 4;
  std::vector<double> values, lowest, highest;
  for (const difference& d : all) {
    values.push_back(d.value);
    lowest.push_back(d.may_be_lower ? -far : d.value);
    highest.push_back(d.may_be_higher ? far : d.value);
  }
  const double value = stats::median(values);
  return {value, stats::median(lowest) < value, stats::median(highest) > value};
}

}  // namespace

std::vector<round_blocks> rounds_of(std::vector<block> blocks) {
  std::vector<round_blocks> all;
  for (block& b : blocks) {
    const auto same = std::ranges::find_if(all, [&b](const round_blocks& r) {
      return !b.process.empty() && r.front().process == b.process;
    });
    (same == all.end() ? all.emplace_back() : *same).push_back(std::move(b));
  }
  return all;
}

value_doubt doubt_in(const block& b, std::size_t index) {
  return index < b.doubts.size() ? b.doubts[index] : value_doubt{};
}

std::vector<double> values_of(const std::vector<round_blocks>& side, std::size_t index) {
  std::vector<double> all;
  for (const round_blocks& r : side) {
    for (const block& b : r) all.push_back(b.values[index]);
  }
  return all;
}

std::vector<double> round_medians(const std::vector<round_blocks>& side, std::size_t index) {
  return transformed(side, [index](const round_blocks& r) {
    return stats::median(transformed(r, [index](const block& b) { return b.values[index]; }));
  });
}

difference difference_of(const metric& m, std::size_t index, const block& baseline,
                         const block& candidate) {
  const value_doubt from = doubt_in(baseline, index);
  const value_doubt to = doubt_in(candidate, index);
  return {worsening(m, baseline.values[index], candidate.values[index]),
          to.may_be_better || from.may_be_worse, to.may_be_worse || from.may_be_better};
}

std::vector<difference> pair_differences(const metric& m, std::size_t index, const samples& all) {
  std::vector<difference> found;
  for (std::size_t r = 0; r < all.candidate.size(); ++r) {
    for (std::size_t i = 0; i < all.candidate[r].size(); ++i) {
      const block& candidate = all.candidate[r][i];
      if (all.is_paired) {
        found.push_back(difference_of(m, index, all.baseline[r][i], candidate));
        continue;
      }
      for (const round_blocks& stored : all.baseline) {
        for (const block& b : stored) found.push_back(difference_of(m, index, b, candidate));
      }
    }
  }
  return found;
}

difference unpaired_doubt(std::size_t index, const samples& all) {
  const auto any_round = [index](const std::vector<round_blocks>& side, bool value_doubt::* flag) {
    return std::ranges::any_of(side, [&](const round_blocks& r) {
      const auto is_doubted = [&](const block& b) { return doubt_in(b, index).*flag; };
      return 2 * std::ranges::count_if(r, is_doubted) > ssize(r);
    });
  };
  constexpr auto better = &value_doubt::may_be_better, worse = &value_doubt::may_be_worse;
  return {0, any_round(all.candidate, better) || any_round(all.baseline, worse),
          any_round(all.candidate, worse) || any_round(all.baseline, better)};
}

std::vector<difference> round_differences(const metric& m, std::size_t index, const samples& all) {
  const std::vector<difference> pairs = pair_differences(m, index, all);
  std::vector<difference> found;
  found.reserve(all.candidate.size());
  auto first = pairs.begin();
  for (const round_blocks& r : all.candidate) {
    const auto end = first + static_cast<std::ptrdiff_t>(r.size());
    found.push_back(r.size() == 1 ? *first : median_difference({first, end}));
    first = end;
  }
  return found;
}

}  // namespace lockmark::gate
