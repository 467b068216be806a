// The result of a rate search.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "studies/capacity/search/evidence.hpp"

namespace lockmark::capacity {

// The only margin of a plan: the confirmed rate is this share of the estimated limit, or less if
// that is needed to stay below the limit with 95 % confidence.
inline constexpr double operating_share = 0.8;

// The limit is between `low` and `high` with a probability of at least 95 %. `low` is 0 if the
// floor alone may break the objective.
struct rate_interval {
  double low = 0;
  double estimate = 0;
  double high = 0;
};

enum class search_ending : std::uint8_t {
  confirmed,
  no_rate,           // too many attempts are late at any rate, with 95 % confidence
  too_few_attempts,  // the budget was too short to confirm a rate
  unsteady,          // stalls or a varying speed left it open whether any rate meets the objective
};

struct search_conclusion {
  search_ending ending = search_ending::too_few_attempts;
  // The rate to plan with, which includes the margin. Set only if the ending is `confirmed`.
  std::optional<double> confirmed_per_s{};
  // Nothing if no step missed the objectives, or if the steps do not locate a limit.
  std::optional<rate_interval> limit{};
  // The share of attempts that are late at any rate, with its 95 % interval, for the objective that
  // this floor endangers most.
  bounds floor{};
  std::size_t floor_objective = 0;
  // The attempts that the confirmation had and needed, and the budget that would provide them. The
  // budget is 0 if the given one was enough.
  std::int64_t confirmation_attempts = 0;
  std::int64_t attempts_needed = 0;
  double needed_budget_s = 0;
  // The limit or the floor rests on steps in which the load generator or its host was to blame, so
  // the lock may do better. A confirmed rate holds nevertheless.
  bool blames_host = false;
};

}  // namespace lockmark::capacity
